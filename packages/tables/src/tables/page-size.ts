/** Adaptive page sizing for long scans, balancing round trips against memory use. */

const PAGE_BYTES = 1 << 20
const MAX_PAGE_ROWS = 1_000
/**
 * The maximum growth factor from one page size to the next. It limits memory use if later rows are
 * much larger.
 */
const GROWTH = 4

export const FIRST_PAGE_ROWS = 4

/** Computes the next page size from the previous page's row count and byte size. */
export function nextPageRows(rows: number, bytes: number): number {
  return Math.min(Math.ceil((rows * PAGE_BYTES) / bytes), GROWTH * rows, MAX_PAGE_ROWS)
}
