import { text } from 'node:stream/consumers'
import * as raft from '@coracle/raft-core'

/** A job and its assigned worker. Null is a tombstone for a finished job. */
export type Job = { readonly text: string; readonly worker: string | null } | null

/** An incremental snapshot stored as a chain of files. Later rows override earlier rows. */
interface Snapshot {
  readonly meta: raft.SnapshotMeta
  readonly files: readonly string[]
  /** Rows changed since the previous snapshot, stored in the last file. */
  readonly rows: readonly (readonly [id: string, job: Job])[]
}

/**
 * The first byte of any command that a later release adds. An unknown verb alone does not identify one,
 * because existing logs may contain any command line. No command line contains this byte.
 */
const LATER_COMMAND = 0

/** A replicated job queue. Commands: `add TEXT`, `take WORKER`, `finish ID`. */
export class JobTable implements raft.DurableStateMachine<string | null> {
  readonly jobs: Map<string, Job> = new Map()
  readonly #files: raft.StateFiles
  #changes = new Map<string, Job>()
  #newest: Snapshot | null = null

  constructor(files: raft.StateFiles) {
    this.#files = files
  }

  apply(commands: readonly raft.Command[]): readonly (string | null)[] {
    return commands.map(({ index, data }) => {
      const line = new TextDecoder().decode(data)
      if (data[0] === LATER_COMMAND) throw new raft.UnknownCommandError(line.slice(1).split(' ')[0])
      const [, verb, rest = ''] = /^(\w+) (.+)$/.exec(line) ?? []
      if (verb === 'add') return this.#set(`${index}`, { text: rest, worker: null })
      if (verb === 'finish') return this.jobs.has(rest) ? this.#set(rest, null) : null
      const [id, job] = [...this.jobs].find(([, each]) => each?.worker === null) ?? []
      return verb === 'take' && id && job ? this.#set(id, { ...job, worker: rest }) : null
    })
  }

  async loadSnapshot(): Promise<raft.SnapshotMeta | null> {
    const last = [...(await this.#files.names())].sort().at(-1)
    if (last !== undefined) await this.#replace(this.#read(last))
    await this.adopt()
    return this.#newest?.meta ?? null
  }

  async adopt(): Promise<void> {
    this.jobs.clear()
    for (const [id, job] of this.#rows()) this.#set(id, job)
    this.#changes.clear()
  }

  /** Writes an incremental snapshot. Every tenth snapshot is full, to bound the number of files. */
  persist(meta: raft.SnapshotMeta): Promise<number> {
    const files = this.#newest?.files ?? []
    const changes = [...this.#changes]
    this.#changes = new Map()
    return files.length < 10
      ? this.#write(meta, changes, files)
      : this.#write(meta, [...this.jobs], [])
  }

  async readSnapshot(): Promise<raft.StoredSnapshot | null> {
    const rows = new Blob([JSON.stringify(this.#rows())])
    return this.#newest && { meta: this.#newest.meta, bytes: rows.size, chunks: rows.stream() }
  }

  async writeSnapshot(meta: raft.SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#write(meta, JSON.parse(await text(chunks)), [])
  }

  #set(id: string, job: Job): string {
    if (job === null) this.jobs.delete(id)
    else this.jobs.set(id, job)
    this.#changes.set(id, job)
    return id
  }

  #rows(): Snapshot['rows'] {
    return this.#newest?.files.flatMap((name) => this.#read(name).rows) ?? []
  }

  #read(name: string): Snapshot {
    return JSON.parse(new TextDecoder().decode(this.#files.readNow(name, 0, Infinity)))
  }

  async #write(meta: raft.SnapshotMeta, rows: Snapshot['rows'], after: readonly string[]) {
    const name = `jobs-${`${meta.position.index}`.padStart(16, '0')}`
    const snapshot: Snapshot = { meta, files: [...after, name], rows }
    const file = new Blob([JSON.stringify(snapshot)])
    await this.#files.write(name, file.stream())
    await this.#replace(snapshot)
    return file.size
  }

  /** Makes `snapshot` current and deletes all files that it does not reference. */
  async #replace(snapshot: Snapshot): Promise<void> {
    this.#newest = snapshot
    for (const name of await this.#files.names())
      if (!snapshot.files.includes(name)) await this.#files.remove(name)
  }
}
