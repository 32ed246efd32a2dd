/** Reads the keys of a database as they are stored, damaged ones too, without a quorum. A page is read at one revision. */
import { TablesLayout } from '@coracle/etcd-protocol'
import type { CallOptions, EtcdClient, Pair, RangeOptions } from '@coracle/etcd-client'
import { Clock } from '@coracle/etcd-client/carrier'

/** A key that is not UTF-8 can become an end of what is left of a range. */
export interface ByteRange {
  readonly from: string | Uint8Array
  readonly to: string | Uint8Array
}

export interface Paging {
  /** The `next` of the page before. */
  readonly after?: Uint8Array | undefined
  readonly reverse?: boolean | undefined
}

export const PAGE_ROWS = 50
/** A page ends early once its values have this size. */
const PAGE_BYTES = 1 << 20
const VALUES_PER_REQUEST = 10

export class Reader {
  readonly layout: TablesLayout
  /** The wall clock at the beginning, in milliseconds since 1970. */
  readonly date: number
  /** 0 until the first read is answered. */
  revision = 0
  readonly #etcd: EtcdClient
  readonly #options: CallOptions

  /** Every request is made with the options. */
  constructor(etcd: EtcdClient, prefix: string, options: CallOptions = {}) {
    this.layout = new TablesLayout(prefix)
    this.date = new Clock(etcd).date()
    this.#etcd = etcd
    this.#options = options
  }

  /** The first pairs of the range, and the number of all. */
  async range(
    keys: ByteRange | string,
    how: Pick<RangeOptions, 'limit' | 'keysOnly' | 'countOnly' | 'order'> = {},
  ): Promise<{ readonly pairs: readonly Pair[]; readonly count: number }> {
    const at = { revision: this.revision, serializable: true }
    const result = await this.#etcd.range(keys, { ...this.#options, ...at, ...how })
    this.revision ||= result.revision
    return result
  }

  /** The first key and the number of all, at the latest revision: only there is a count cheap in any range. */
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

  /** A result for each of the first keys: for as many as fit into a page. */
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

/** What is left of the range for a page. A cursor from elsewhere cannot lead out of it. */
export function toRest(range: ByteRange, { after, reverse }: Paging): ByteRange {
  if (after === undefined) return range
  if (reverse) return Buffer.from(range.to).compare(after) > 0 ? { ...range, to: after } : range
  const from = Buffer.concat([after, Buffer.of(0)])
  return Buffer.from(range.from).compare(from) < 0 ? { ...range, from } : range
}

/** Undefined if the text is not JSON. */
export function maybeParse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
