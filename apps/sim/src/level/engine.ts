import type { sharedStorageOn } from '@coracle/storage-level/internal'

export type Engine = Parameters<typeof sharedStorageOn>[0]
type Range = Parameters<Engine['keys']>[0]

/** The durable content of a simulated LevelDB, by hexadecimal key. */
export type Table = Map<string, Uint8Array>

/** The disk under an engine. Its promises must never settle after the process has crashed. */
export interface Device {
  /** Waits for a read, or for the completion of a write to be reported. */
  readonly delay: () => Promise<void>
  /** Waits for an fsync, which may fail. */
  readonly sync: () => Promise<void>
}

/**
 * Opens a simulated LevelDB. A synced write becomes durable and visible at some point before it resolves.
 * Any other write is lost when the table is opened again, even if a synced write followed it, as after
 * LevelDB has switched to a new log file.
 */
export function openEngine(durable: Table, { delay, sync }: Device): Engine {
  const visible: Table = new Map(durable)
  const hex = (key: Uint8Array): string => Buffer.from(key).toString('hex')
  /** A read returns the data from the time of the call, which may be outdated by then. */
  const late = <Value>(value: Value): Promise<Value> => delay().then(() => value)
  function scan({ gte, lt, limit, reverse = false }: Range): [Uint8Array, Uint8Array][] {
    const [from, to] = [hex(gte), hex(lt)]
    const keys = [...visible.keys()].filter((key) => key >= from && key < to).sort()
    if (reverse) keys.reverse()
    return keys
      .slice(0, limit)
      .map((key) => [Buffer.from(key, 'hex'), visible.get(key) as Uint8Array])
  }
  return {
    async open() {},
    get: (key) => late(visible.get(hex(key))),
    keys: (query) => ({ all: () => late(scan(query).map(([key]) => key)) }),
    iterator(range) {
      const pairs = scan(range)
      return { nextv: (size) => late(pairs.splice(0, size)), async close() {} }
    },
    batch() {
      const changes: ((table: Table) => unknown)[] = []
      return {
        put(key, value) {
          const [name, copy] = [hex(key), value.slice()]
          changes.push((table) => table.set(name, copy))
        },
        del: (key) => changes.push((table) => table.delete(hex(key))),
        async write(options) {
          if (options.sync) await sync()
          for (const table of options.sync ? [visible, durable] : [visible])
            for (const change of changes) change(table)
          await delay()
        },
      }
    },
    compactRange: delay,
    async close() {},
  }
}
