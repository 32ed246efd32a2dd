/** Sizes of the parts of the store, in bytes if nothing else is said. */

/** Rewriting a segment of this size is no noticeable pause, and their number stays small. */
export const SEGMENT_BYTES: number = 256 * 1024
/** The maximum number of records in a segment. */
export const SEGMENT_SLOTS = 4096
/** An index page is split from this size on. Copying it costs less than finding it. */
export const PAGE_BYTES = 4096
/** Segments are stored together in files of this size. A larger segment gets a file of its own. */
export const FILE_BYTES: number = 8 << 20
/** Commands wait for the disk while the segments of this many files are only in memory. */
export const MAX_UNFLUSHED_FILES = 8
/** A compaction hashes a store up to this size completely; of a larger one, the recent changes. */
export const MAX_HASHED_BYTES: number = 64 << 20
