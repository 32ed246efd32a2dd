/** Requests by client and prefix, in bounded memory. */

export interface Load {
  /** Empty for clients that were too many to tell apart. */
  readonly client: string
  /** One character per byte. */
  readonly prefix: string
  reads: number
  writes: number
  writtenBytes: number
}

const MAX_ROWS = 512
/** As in `/registry/pods/default/`. */
const MAX_DEPTH = 3
/** Writing this much counts like one request, so that rare but large writes keep their rows. */
const BYTES_PER_REQUEST = 1_024

/**
 * When the table is full, its quieter half is added to shorter prefixes (hierarchical heavy hitters). So
 * sums stay exact, and a million `/users/ID/` show up as a busy `/users/`.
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

/** The prefix under which a key is counted; the key itself if it has no parts. */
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
