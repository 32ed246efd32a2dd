/** An in-memory stand-in for `@harperfast/rocksdb-js`, with the quirks that the adapter handles. */
import type { RocksDatabase, RocksDbBinding, RocksTransaction } from '../src/rocksdb-binding.ts'
import { Table } from './memory-disk.ts'

interface Range {
  readonly start?: Buffer
  readonly end?: Buffer
  readonly reverse?: boolean
  readonly limit?: number
  readonly values?: boolean
  readonly exclusiveStart?: boolean
  readonly inclusiveEnd?: boolean
}

const END = { done: true, value: undefined } as const

function checkKey(key: Buffer): Buffer {
  if (!Buffer.isBuffer(key) || key.length === 0) throw new TypeError('invalid key')
  return key
}

/** The smallest key after `key`. */
const successor = (key: Buffer): Buffer => Buffer.concat([key, Buffer.of(0)])

export class RocksDbStandIn implements RocksDbBinding, RocksDatabase {
  readonly RocksDatabase: RocksDbBinding['RocksDatabase'] & { readonly prototype: object } = {
    prototype: this,
    open: () => this.#open(),
  }
  readonly #table = new Table()
  isLocked = false
  isOpen = false
  openIterators = 0

  tryFileLock(): number {
    if (this.isLocked) return 0
    this.isLocked = true
    return 7
  }

  fileLockRelease(token: number): void {
    if (token === 7) this.isLocked = false
  }

  getBinary(key: Buffer): Uint8Array | undefined {
    return this.#table.get(checkKey(key))
  }

  getRange(range: Range): ReturnType<RocksDatabase['getRange']> {
    const { start, end, reverse = false, exclusiveStart = reverse, inclusiveEnd = reverse } = range
    const [lower = Buffer.of(0), upper = Buffer.of(0xff)] = reverse ? [end, start] : [start, end]
    const found = this.#table.rows({
      gte: exclusiveStart ? successor(lower) : checkKey(lower),
      lt: inclusiveEnd ? successor(upper) : checkKey(upper),
    })
    const rows = (reverse ? found.reverse() : found)
      .slice(0, range.limit)
      .map(([key, value]) => ({ key, value }))
    this.openIterators += 1
    const close = () => ((this.openIterators -= 1), END)
    // The iterator protocol allows a result without `done`.
    const next = () => (rows.length > 0 ? { value: rows.shift()! } : END)
    return { [Symbol.iterator]: () => ({ next, return: close }) }
  }

  async transaction(fill: (transaction: RocksTransaction) => void): Promise<void> {
    fill({
      putSync: (key, value) => this.#table.set(checkKey(key), value),
      removeSync: (key) => this.#table.set(checkKey(key), undefined),
    })
  }

  async syncWal(): Promise<void> {}

  async compact(_options: object): Promise<void> {}

  close(): void {
    this.isOpen = false
  }

  #open(): RocksDatabase {
    this.isOpen = true
    return this
  }
}
