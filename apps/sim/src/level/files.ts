import type { sharedStorageOn } from '@coracle/storage-level/internal'
import type { Device } from './engine.ts'

export type FileSystem = NonNullable<Parameters<typeof sharedStorageOn>[1]>

interface File {
  content: Uint8Array
  synced: Uint8Array
}

/**
 * The snapshot files next to a simulated LevelDB. A power failure loses the content that was not synced,
 * and either all changes to the directory since its last sync, or none.
 */
export class SimulatedFiles {
  readonly #entries: Map<string, File>
  #syncedEntries: ReadonlyMap<string, File>

  constructor(entries: ReadonlyMap<string, File> = new Map()) {
    this.#entries = new Map(entries)
    this.#syncedEntries = entries
  }

  get names(): readonly string[] {
    return [...this.#entries.keys()]
  }

  afterPowerFailure({ keepsEntries }: { readonly keepsEntries: boolean }): SimulatedFiles {
    const entries = [...(keepsEntries ? this.#entries : this.#syncedEntries)]
    return new SimulatedFiles(
      new Map(entries.map(([name, { synced }]) => [name, { content: synced, synced }])),
    )
  }

  /** By default, most simulated snapshots get a file. */
  open({ delay, sync }: Device, maxInlineBytes: number = 100): FileSystem {
    const entries = this.#entries
    /** Each call takes effect after a delay, so a crash can come before it or after it. */
    const later = <Value>(work: () => Value): Promise<Value> => delay().then(work)
    return {
      maxInlineBytes,
      list: () => later(() => this.names),
      async create(name) {
        const file: File = { content: new Uint8Array(), synced: new Uint8Array() }
        await later(() => entries.set(name, file))
        return {
          append: async (bytes) => {
            await later(() => (file.content = Buffer.concat([file.content, bytes])))
          },
          sync: async () => {
            await sync()
            file.synced = file.content
          },
          async close() {},
        }
      },
      async open(name) {
        const file = await later(() => entries.get(name))
        if (file === undefined) return null
        return {
          read: (at, length) =>
            later(() => Uint8Array.from(file.content.subarray(at, at + length))),
          async close() {},
        }
      },
      size: (name) => later(() => entries.get(name)?.content.length ?? null),
      rename: (from, to) =>
        later(() => {
          const file = entries.get(from)
          if (file === undefined) throw new Error(`ENOENT: cannot rename ${from}`)
          entries.delete(from)
          entries.set(to, file)
        }),
      remove: async (name) => {
        await later(() => entries.delete(name))
      },
      sync: async () => {
        await sync()
        this.#syncedEntries = new Map(entries)
      },
      space: async () => null,
    }
  }
}
