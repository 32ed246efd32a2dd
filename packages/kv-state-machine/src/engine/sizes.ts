/** Storage engine size constants, in bytes unless stated otherwise. */

/**
 * Target segment size. It is small enough to rewrite a segment without a noticeable pause, and
 * large enough to keep the segment count low.
 */
export const SEGMENT_BYTES: number = 256 * 1024
/** The maximum number of records in a segment. */
export const SEGMENT_SLOTS = 4096
/**
 * Index pages are split when they exceed this size. Pages are kept small so that copy-on-write is
 * cheap.
 */
export const PAGE_BYTES = 4096
/** Target segment file size. An oversized segment gets its own file. */
export const FILE_BYTES: number = 8 << 20
/**
 * The limit on unflushed data, as a multiple of the segment file size. Writes block at this limit.
 */
export const MAX_UNFLUSHED_FILES = 8
/**
 * The maximum store size for which each compaction computes a full KV hash. For larger stores, only
 * the changes since the previous compaction are hashed.
 */
export const MAX_HASHED_BYTES: number = 64 << 20
