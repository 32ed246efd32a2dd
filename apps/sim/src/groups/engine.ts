import type { sharedStorageOn } from '@coracle/storage-level'

type Engine = Parameters<typeof sharedStorageOn>[0]
type Range = Parameters<Engine['keys']>[0]

/** The durable content of a simulated LevelDB, by hexadecimal key. */
export type Table = Map<string, Uint8Array>

/**
 * Opens a simulated LevelDB. A write becomes durable at some point before it resolves. `pause` must never
 * resolve after the process has crashed.
 */
export function openEngine(table: Table, pause: () => Promise<void>): Engine {
  const hex = (key: Uint8Array): string => Buffer.from(key).toString('hex')
  function scan({ gte, lt, limit, reverse = false }: Range): [Uint8Array, Uint8Array][] {
    const [from, to] = [hex(gte), hex(lt)]
    const keys = [...table.keys()].filter((key) => key >= from && key < to).sort()
    if (reverse) keys.reverse()
    return keys
      .slice(0, limit)
      .map((key) => [Buffer.from(key, 'hex'), table.get(key) as Uint8Array])
  }
  return {
    async open() {},
    get: async (key) => table.get(hex(key)),
    keys: (query) => ({ all: async () => scan(query).map(([key]) => key) }),
    iterator(range) {
      const pairs = scan(range)
      return { nextv: (size) => pause().then(() => pairs.splice(0, size)), async close() {} }
    },
    batch() {
      const changes: (() => unknown)[] = []
      return {
        put(key, value) {
          const copy = value.slice()
          changes.push(() => table.set(hex(key), copy))
        },
        del: (key) => changes.push(() => table.delete(hex(key))),
        async write() {
          await pause()
          for (const change of changes) change()
          await pause()
        },
      }
    },
    compactRange: pause,
    async close() {},
  }
}
