/** Counts requests by client and key prefix, using bounded memory. */

export interface Load {
  /** The client's name. It is empty in the row that combines all low-traffic clients. */
  readonly client: string
  /** The key prefix as a Latin-1 string. */
  readonly prefix: string
  reads: number
  writes: number
  writtenBytes: number
}

const MAX_ROWS = 512
/** Maximum number of path segments in a prefix, as in `/registry/pods/default/`. */
const MAX_DEPTH = 3
/**
 * The number of written bytes that count as one request when rows are ranked by activity. Without
 * this weighting, a client that makes a few very large writes would be evicted as inactive.
 */
const BYTES_PER_REQUEST = 1_024

/**
 * A fixed-size table of the busiest clients and key prefixes. When it is full, the less active half
 * of the rows is merged into shorter prefixes, so totals stay exact. For example, `/users/1/` and
 * `/users/2/` are merged into `/users/`.
 */
export class LoadTable {
  readonly #rows = new Map<string, Load>()

  get rows(): readonly Load[] {
    return [...this.#rows.values()]
  }

  add(load: Load): void {
    this.#merge(load)
    if (this.#rows.size <= MAX_ROWS) return
    while (this.#rows.size > (3 / 4) * MAX_ROWS) {
      const quiet = [...this.#rows].sort(([, a], [, b]) => weigh(b) - weigh(a)).slice(MAX_ROWS / 2)
      for (const [id] of quiet) this.#rows.delete(id)
      for (const [, row] of quiet) this.#merge(coarser(row))
    }
  }

  #merge(load: Load): void {
    const id = `${load.client}\0${load.prefix}`
    const row = this.#rows.get(id)
    if (row === undefined) {
      this.#rows.set(id, { ...load })
      return
    }
    row.reads += load.reads
    row.writes += load.writes
    row.writtenBytes += load.writtenBytes
  }
}

/**
 * Returns the prefix under which a key is counted, such as `/users/` for `/users/1`. A key without
 * a slash is returned unchanged.
 */
export function toCountedPrefix(key: string): string {
  let end = 0
  for (let depth = 0; depth < MAX_DEPTH; depth++)
    end = key.indexOf('/', Math.max(end, 1)) + 1 || end
  return key.slice(0, end || key.length)
}

function weigh({ reads, writes, writtenBytes }: Load): number {
  return reads + writes + writtenBytes / BYTES_PER_REQUEST
}

function coarser(row: Load): Load {
  if (row.prefix === '') return { ...row, client: '' }
  return { ...row, prefix: row.prefix.slice(0, row.prefix.slice(0, -1).lastIndexOf('/') + 1) }
}
