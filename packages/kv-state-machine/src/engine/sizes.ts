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
/** Writes are blocked when there is enough unflushed data to fill this many files. */
export const MAX_UNFLUSHED_FILES = 8
/**
 * Stores up to this size are hashed in full at each compaction. For larger stores, only the changes
 * since the previous compaction are hashed.
 */
export const MAX_HASHED_BYTES: number = 64 << 20
