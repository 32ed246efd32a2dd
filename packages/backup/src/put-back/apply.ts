/** Writes the changes of a put-back. */
import {
  ClientError,
  type Condition,
  type EtcdClient,
  type Operation,
  type Pair,
} from '@coracle/etcd-client'
import { BACKUP_KEYS, CLOSED_CATALOG, TablesLayout } from '@coracle/etcd-protocol'
import { BackupError, describe } from '../base/error.ts'
import { isClosed, toText } from './databases.ts'

export interface ApplyOptions {
  /** Stops it after the current transaction. */
  readonly signal?: AbortSignal | undefined
  /** Is told of the number of keys that each transaction has written. */
  readonly count?: ((keys: number) => void) | undefined
}

export interface Step {
  readonly type: 'create' | 'change' | 'delete'
  readonly key: Buffer
  readonly value: Uint8Array | undefined
  /** When it was compared; 0 for a missing key. */
  readonly modRevision: number
  /** The prefix of the database that has the key, with one character for each byte. */
  readonly database: string | null
}

export interface Plan {
  readonly steps: readonly Step[]
  readonly revision: number
  /** Those that the steps change. */
  readonly databases: readonly string[]
  /** The steps that a database needs now. */
  compareAgain(database: string, signal: AbortSignal | undefined): Promise<readonly Step[]>
}

/** The default limits of etcd, with room for the conditions. */
const TXN_STEPS = 127
const TXN_BYTES = 1 << 20
/** Only requests that were under way still write to a closed database. More rounds mean another writer. */
const ROUNDS = 10
const CHANGED = 'a key has changed since the preview'

/** One attempt to apply a plan. */
export class Writer {
  readonly #client: EtcdClient
  readonly #plan: Plan
  readonly #options: ApplyOptions
  /** The number of transactions with steps that have, or may have, taken effect. */
  #commits = 0
  #firstRevision: number | null = null
  /** The database that is, or may be, closed. */
  #closed: string | null = null

  constructor(client: EtcdClient, plan: Plan, options: ApplyOptions) {
    this.#client = client
    this.#plan = plan
    this.#options = options
  }

  /** Resolves with the revision before its first write. */
  async run(): Promise<number> {
    const { steps, databases, revision } = this.#plan
    try {
      if (!(await this.#write(steps.filter(({ database }) => database === null))))
        throw new Conflict(CHANGED)
      for (const database of databases) await this.#putBackDatabase(database)
    } catch (error) {
      throw this.#explain(error)
    }
    return this.#firstRevision === null ? revision : this.#firstRevision - 1
  }

  /**
   * Rows and their indexes do not fit into one transaction. So the catalog is closed first and written last,
   * and no service sees or builds on a state in between, even after a kill.
   */
  async #putBackDatabase(database: string): Promise<void> {
    const key = Buffer.from(new TablesLayout(database).catalog, 'latin1')
    const commits = this.#commits
    this.#options.signal?.throwIfAborted()
    await this.#signpost(database, { isClosed: true })
    this.#closed = database
    // No write takes the signal: after an abort, nobody would know whether it has taken effect.
    const { revision, previous } = await this.#client
      .put(key, CLOSED_CATALOG, { previous: true })
      .catch((error: unknown) => {
        if (isNotApplied(error)) this.#closed = null
        throw error
      })
    this.#firstRevision ??= await this.#findClosing(key, revision, previous)
    const own = { key, modRevision: revision }
    try {
      await this.#mend(database, own)
    } catch (error) {
      if (this.#commits === commits && !isClosed(previous?.value)) {
        const success = [toOperation({ key, value: previous?.value })]
        // If this fails too, the error says that the database is closed.
        const [opened] = await Promise.allSettled([this.#client.txn({ compare: [own], success })])
        if (opened.status === 'fulfilled' && opened.value.succeeded) this.#closed = null
      }
      throw error
    }
    this.#closed = null
    await this.#signpost(database, { isClosed: false })
  }

  /** Tells `coracle status` which catalog to look at. The user may lack the right, and nothing rests on it. */
  async #signpost(database: string, state: { readonly isClosed: boolean }): Promise<void> {
    const key = Buffer.from(BACKUP_KEYS.putBack + database, 'latin1')
    const client = this.#client
    await Promise.allSettled([state.isClosed ? client.put(key, '') : client.delete(key)])
  }

  /** The revision since which the catalog is closed, which an attempt that was interrupted may have done. */
  async #findClosing(key: Buffer, revision: number, previous?: Pair | null): Promise<number> {
    if (!previous || !isClosed(previous.value)) return revision
    const [before] = await Promise.allSettled([
      this.#client.get(key, { revision: previous.modRevision - 1 }),
    ])
    // After a compaction, the oldest closing that is known has to do.
    const earlier = before.status === 'fulfilled' ? before.value : null
    return await this.#findClosing(key, previous.modRevision, earlier)
  }

  /** The service has written until the catalog was closed, so the steps of the preview are out of date. */
  async #mend(database: string, own: Pick<Step, 'key' | 'modRevision'>): Promise<void> {
    for (let round = 0; round < ROUNDS; round++) {
      const steps = await this.#plan.compareAgain(database, this.#options.signal)
      const catalog = steps.find(({ key }) => key.equals(own.key))
      if (catalog?.modRevision !== own.modRevision) break
      const others = steps.filter((step) => step !== catalog)
      if (others.length > 0) await this.#write(others, [own])
      else {
        // Without its marker, a transaction that has listed keys before does not rely on their being there.
        const markers = {
          prefix: Buffer.from(new TablesLayout(database).deletionMarkers, 'latin1'),
        }
        if (await this.#commit([own], [toOperation(catalog), { delete: markers }])) return
      }
    }
    throw new Conflict('another put-back, or another tool, writes to the database')
  }

  /** Stops, and resolves with false, at a key that has changed. */
  async #write(steps: readonly Step[], conditions: readonly Condition[] = []): Promise<boolean> {
    for (const batch of splitIntoTransactions(steps)) {
      const compare = batch.map(({ key, modRevision }) => ({ key, modRevision }))
      if (!(await this.#commit([...conditions, ...compare], batch.map(toOperation)))) return false
      this.#options.count?.(batch.length)
    }
    return true
  }

  async #commit(compare: Condition[], success: Operation[]): Promise<boolean> {
    this.#options.signal?.throwIfAborted()
    const outcome = await this.#client.txn({ compare, success }).catch((error: unknown) => {
      if (!isNotApplied(error)) this.#commits++
      throw error
    })
    if (!outcome.succeeded) return false
    this.#commits++
    this.#firstRevision ??= outcome.revision
    return true
  }

  #explain(cause: unknown): unknown {
    if (this.#commits > 0 || this.#closed !== null) {
      const closed = this.#closed && toText(this.#closed)
      const urgency = closed === null ? '' : `. Calls of the database ${closed} may wait until then`
      const message = `only some keys may have been put back (${describe(cause)}): repeat it, with the same moment${urgency}`
      return new BackupError('UNFINISHED', message, { cause })
    }
    if (!(cause instanceof Conflict)) return cause
    const advice = 'stop those who write under the prefix, and repeat it'
    return new BackupError('CHANGED', `${cause.message}, so nothing was put back: ${advice}`)
  }
}

class Conflict extends Error {}

function isNotApplied(error: unknown): boolean {
  return error instanceof ClientError && error.outcome === 'not-applied'
}

function toOperation({ key, value }: Pick<Step, 'key' | 'value'>): Operation {
  return value === undefined ? { delete: key } : { put: key, value }
}

function* splitIntoTransactions(steps: readonly Step[]): Generator<readonly Step[]> {
  let batch: Step[] = []
  let bytes = 0
  for (const step of steps) {
    const size = 2 * step.key.length + (step.value?.length ?? 0)
    if (batch.length === TXN_STEPS || (batch.length > 0 && bytes + size > TXN_BYTES)) {
      yield batch
      batch = []
      bytes = 0
    }
    batch.push(step)
    bytes += size
  }
  if (batch.length > 0) yield batch
}
