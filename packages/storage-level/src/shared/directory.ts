import { RaftError, StorageError } from '@coracle/raft-core'
import type { Reader } from '@coracle/raft-core/codec'
import type { Batch, Keyspace } from '../database.ts'
import { GarbageCollector } from '../garbage-collector.ts'
import { dataKeys, GROUP_COUNT_KEY, GROUP_KEYS, groupKey } from '../keys.ts'
import { WriteSequence } from '../write-sequence.ts'
import { GroupCommit } from './group-commit.ts'
import { GroupKeyspace, prefixed } from './group-keyspace.ts'

/** The index is the code on disk. The record of a deleted group stays, so that it cannot return. */
const STATES = ['live', 'deleting', 'deleted'] as const

interface Group {
  readonly number: number
  readonly name: string
  state: (typeof STATES)[number]
  /** Resolves when the latest change of the record is durable. */
  saved: Promise<void>
  isOpen: boolean
}

/** An open shared directory: its list of groups, and their creation and deletion. */
export class SharedDirectory {
  readonly #database: Keyspace
  readonly #commits: GroupCommit
  readonly #groups: Map<string, Group>
  /** The whole database, with writes that go through the commits. */
  readonly #root: Keyspace
  readonly #collector: GarbageCollector
  /** The latest pass that removes the data of deleted groups. It never rejects. */
  #purging: Promise<unknown> = Promise.resolve()
  #isClosed = false

  private constructor(database: Keyspace, writes: WriteSequence, groups: readonly Group[]) {
    this.#database = database
    this.#commits = new GroupCommit(writes)
    this.#groups = new Map(groups.map((group) => [group.name, group]))
    this.#root = this.#keyspace('', new Uint8Array(), () => {})
    this.#collector = new GarbageCollector(this.#root)
  }

  /** Takes over `database`. Verifies the list, because a group missing from it would be created again. */
  static async open(database: Keyspace): Promise<SharedDirectory> {
    try {
      const writes = await WriteSequence.open(database)
      const count = (await writes.readRecord(GROUP_COUNT_KEY, (reader) => reader.u64())) ?? 0
      const groups: Group[] = []
      const wantsMore = (group: Group): boolean => groups.push(group) > 0
      await database.visit(GROUP_KEYS, { decode: readGroup, wantsMore, maxBytes: Infinity })
      if (groups.length !== count)
        throw database.corruption(`it lists ${groups.length} groups instead of ${count}`)
      const directory = new SharedDirectory(database, writes, groups)
      directory.#purge().catch((error: unknown) => database.fail(error))
      return directory
    } catch (error) {
      await database.close()
      throw error
    }
  }

  list(): readonly string[] {
    return [...this.#groups.values()].flatMap(({ name, state }) => (state === 'live' ? name : []))
  }

  async openGroup(name: string, createIfMissing: boolean): Promise<Keyspace> {
    const { location } = this.#database
    const label = `the group ${JSON.stringify(name)}`
    const known = this.#groups.get(name)
    if (known === undefined && !createIfMissing)
      throw new RaftError(
        'STATE_MISSING',
        `${location} has no data of ${label}, which was not created. If the directory is intact, the group can be created. If it was lost, replace this process with one that has a new id`,
      )
    const group = known ?? this.#add(name, 'live')
    if (group.state !== 'live')
      throw new RaftError('REMOVED', `${label} was deleted, and its name cannot be reused`)
    if (group.isOpen)
      throw new StorageError('LOCKED', `already has ${label} open; close its storage first`, {
        location,
      })
    group.isOpen = true
    await group.saved
    return this.#keyspace(name, dataKeys(group.number).gte, () => (group.isOpen = false))
  }

  /** One write deletes the group. Its records are removed afterwards, or after a crash at the next start. */
  async delete(name: string): Promise<void> {
    const group = this.#groups.get(name) ?? this.#add(name, 'deleted')
    if (group.isOpen) {
      const message = `is in use by the group ${JSON.stringify(name)}, which was not deleted; close its storage first`
      throw new StorageError('LOCKED', message, { location: this.#database.location })
    }
    if (group.state === 'live') this.#save(group, 'deleting')
    await group.saved
    if (group.state === 'deleting') await this.#purge()
  }

  defragment(): Promise<void> {
    return this.#database.rewrite()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#collector.stop()
    await this.#purging
    await this.#commits.settled()
    await this.#database.close()
  }

  #add(name: string, state: Group['state']): Group {
    const number = this.#groups.size
    const saved = this.#commits.write(0, (batch) => {
      batch.putRecord(GROUP_COUNT_KEY, (writer) => writer.u64(number + 1))
      putGroup(batch, { number, name, state })
      if (state !== 'live') return
      const put: Batch['put'] = (key, fill) => batch.put(prefixed(dataKeys(number).gte, key), fill)
      WriteSequence.create({ ...batch, put })
    })
    const group = { number, name, state, saved, isOpen: false }
    this.#groups.set(name, group)
    return group
  }

  #save(group: Group, state: Group['state']): void {
    group.state = state
    group.saved = this.#commits.write(0, (batch) => putGroup(batch, { ...group, state }))
  }

  /** Runs one pass at a time, because concurrent compactions would occupy the threads that write. */
  #purge(): Promise<void> {
    const pass = this.#purging.then(() => this.#removeData())
    this.#purging = Promise.allSettled([pass]).then(() => null)
    return pass
  }

  async #removeData(): Promise<void> {
    const groups = [...this.#groups.values()].filter(({ state }) => state === 'deleting')
    const ranges = groups.map(({ number }) => dataKeys(number))
    if (ranges[0] === undefined) return
    // A group must be durably deleted before it loses any record.
    await Promise.all(groups.map(({ saved }) => saved))
    // Flush the memtable first. LevelDB would otherwise write the data and its tombstones to one table in
    // the lowest level, which a manual compaction skips.
    await this.#database.rewrite({ gte: ranges[0].gte, lt: ranges[0].gte })
    for (const range of ranges) this.#collector.add(range)
    await this.#collector.done()
    // The collector stops early if the directory is closed, or after an error that the next write throws.
    if (this.#isClosed) return
    await this.#root.write(() => {})
    for (const range of ranges) if (!this.#isClosed) await this.#database.rewrite(range)
    if (this.#isClosed) return
    for (const group of groups) this.#save(group, 'deleted')
    await Promise.all(groups.map(({ saved }) => saved))
  }

  #keyspace(name: string, prefix: Uint8Array, onClose: () => void): Keyspace {
    const write: GroupCommit['write'] = (bytes, fill) =>
      this.#isClosed
        ? Promise.reject(new RaftError('STOPPED', 'the shared storage was disposed'))
        : this.#commits.write(bytes, fill)
    return new GroupKeyspace({
      database: this.#database,
      commits: { write },
      name,
      prefix,
      onClose,
    })
  }
}

function putGroup(
  batch: Batch,
  { number, name, state }: Pick<Group, 'number' | 'name' | 'state'>,
): void {
  batch.put(groupKey(number), (writer) => {
    writer.u64(number)
    writer.shortString(name)
    writer.u8(STATES.indexOf(state))
  })
}

const SAVED = Promise.resolve()

function readGroup(reader: Reader): Group {
  const number = reader.u64()
  const name = reader.shortString()
  return { number, name, state: STATES[reader.u8()] ?? 'deleted', saved: SAVED, isOpen: false }
}
