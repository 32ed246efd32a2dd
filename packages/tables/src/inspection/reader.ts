/**
 * Reads raw database keys, including corrupt entries, without a quorum. Each page is read at a
 * single revision.
 */
import type { CallOptions, EtcdClient, Pair, RangeOptions } from '@coracle/etcd-client'
import { Clock } from '@coracle/etcd-client/internal'
import { TablesLayout } from '@coracle/etcd-protocol/internal'

/** A key range. The bounds can be byte arrays, to support keys that are not valid UTF-8. */
export interface ByteRange {
  readonly from: string | Uint8Array
  readonly to: string | Uint8Array
}

export interface Paging {
  /** The `next` cursor from the previous page. */
  readonly after?: Uint8Array | undefined
  readonly reverse?: boolean | undefined
}

export const PAGE_ROWS = 50
/** Soft limit on the total value size per page. */
const PAGE_BYTES = 1 << 20
const VALUES_PER_REQUEST = 10

export class Reader {
  readonly layout: TablesLayout
  /** The time the reader was created, in milliseconds since the Unix epoch. */
  readonly date: number
  /** The read revision, or 0 until the first read completes. */
  revision = 0
  readonly #etcd: EtcdClient
  readonly #options: CallOptions

  constructor(etcd: EtcdClient, prefix: string, options: CallOptions = {}) {
    this.layout = new TablesLayout(prefix)
    this.date = new Clock(etcd).date()
    this.#etcd = etcd
    this.#options = options
  }

  /**
   * Reads a range. Returns up to `limit` key-value pairs, and the total number of keys in the
   * range.
   */
  async range(
    keys: ByteRange | string,
    how: Pick<RangeOptions, 'limit' | 'keysOnly' | 'countOnly' | 'order'> = {},
  ): Promise<{ readonly pairs: readonly Pair[]; readonly count: number }> {
    const at = { revision: this.revision, serializable: true }
    const result = await this.#etcd.range(keys, { ...this.#options, ...at, ...how })
    this.revision ||= result.revision
    return result
  }

  /**
   * Returns the first key in a range and the range's key count. Always reads the latest revision,
   * because counting is slower at older revisions.
   */
  async peek(keys: ByteRange | string): Promise<{ key: Uint8Array | undefined; count: number }> {
    const how = { limit: 1, keysOnly: true, serializable: true }
    const { pairs, count } = await this.#etcd.range(keys, { ...this.#options, ...how })
    return { key: pairs[0]?.key, count }
  }

  async count(range: ByteRange): Promise<number> {
    return (await this.range(range, { countOnly: true })).count
  }

  async get(key: string): Promise<Pair | undefined> {
    return (await this.range(key)).pairs[0]
  }

  /**
   * Fetches the values of the keys, in order. Stops early once their total size reaches
   * `PAGE_BYTES`.
   */
  async getSome(keys: readonly (string | Uint8Array)[]): Promise<(Pair | undefined)[]> {
    const at = { revision: this.revision, serializable: true }
    const pairs: (Pair | undefined)[] = []
    for (let bytes = 0; pairs.length < keys.length && bytes < PAGE_BYTES;) {
      const some = keys.slice(pairs.length, pairs.length + VALUES_PER_REQUEST)
      const success = some.map((get) => ({ get, ...at }))
      for (const [pair] of (await this.#etcd.txn({ success }, this.#options)).results) {
        pairs.push(pair)
        bytes += pair?.value.length ?? 0
      }
    }
    return pairs
  }
}

/** Returns the part of the range that follows the pagination cursor. */
export function toRest(range: ByteRange, { after, reverse }: Paging): ByteRange {
  if (after === undefined) return range
  if (reverse) return Buffer.from(range.to).compare(after) > 0 ? { ...range, to: after } : range
  const from = Buffer.concat([after, Buffer.of(0)])
  return Buffer.from(range.from).compare(from) < 0 ? { ...range, from } : range
}

/** Parses JSON, and returns undefined if it is invalid. */
export function maybeParse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
