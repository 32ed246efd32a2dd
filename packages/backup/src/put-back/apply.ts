/** Applies an in-place restore plan. */
import {
  ClientError,
  type Condition,
  type EtcdClient,
  type Operation,
  type Pair,
} from '@coracle/etcd-client'
import { BACKUP_KEYS, CLOSED_CATALOG, TablesLayout } from '@coracle/etcd-protocol/internal'
import { BackupError, describe } from '../base/error.ts'
import { isLocked } from '../restore/locked-databases.ts'
import { toText } from './databases.ts'

export interface ApplyOptions {
  /** Aborts the restore after the current transaction. */
  readonly signal?: AbortSignal | undefined
  /** Called after each transaction with the number of keys written. */
  readonly count?: ((keys: number) => void) | undefined
}

export interface Step {
  readonly type: 'create' | 'change' | 'delete'
  readonly key: Buffer
  readonly value: Uint8Array | undefined
  /**
   * The key's modification revision at planning time, or 0 if it did not exist. Null makes the write
   * unconditional.
   */
  readonly modRevision: number | null
  /** If set, the key is written with a lease that lasts at least this many seconds. */
  readonly ttl?: number
  /**
   * The prefix of the database that contains the key, as a Latin-1 string. Null if the key is not
   * in a database.
   */
  readonly database: string | null
}

export interface Plan {
  readonly steps: readonly Step[]
  readonly revision: number
  /** Prefixes of the affected databases. */
  readonly databases: readonly string[]
  /** Compares a database with the backup again, and returns the writes that are still needed. */
  compareAgain(database: string, signal: AbortSignal | undefined): Promise<readonly Step[]>
}

/**
 * Maximum writes per transaction. etcd allows 128 conditions by default. Each write needs one
 * condition, and the database lock needs one more.
 */
const TXN_STEPS = 127
const TXN_BYTES = 1 << 20
/**
 * Maximum number of times to compare a database with the backup and write the differences. The
 * database is locked, so it should stop changing once in-flight requests finish. If it keeps
 * changing, another tool is writing to it.
 */
const MAX_PASSES = 10
const CHANGED = 'a key has changed since the preview'

/** Writes the changes in a restore plan to the cluster. Each instance is used once. */
export class Writer {
  readonly #client: EtcdClient
  readonly #plan: Plan
  readonly #options: ApplyOptions
  /** Number of transactions that changed data, or may have done so. */
  #commits = 0
  #firstRevision: number | null = null
  /**
   * The prefix of the database that is currently locked for the restore. Also set if the lock
   * request had an unknown outcome.
   */
  #lockedDatabase: string | null = null

  constructor(client: EtcdClient, plan: Plan, options: ApplyOptions) {
    this.#client = client
    this.#plan = plan
    this.#options = options
  }

  /** Applies the plan. Returns the cluster's revision from just before the first write. */
  async run(): Promise<number> {
    const { steps, databases, revision } = this.#plan
    try {
      if (!(await this.#write(steps.filter(({ database }) => database === null))))
        throw new Conflict(CHANGED)
      for (const database of databases) await this.#restoreDatabase(database)
    } catch (error) {
      throw this.#explain(error)
    }
    return this.#firstRevision === null ? revision : this.#firstRevision - 1
  }

  /**
   * Restores one database, which may take several transactions.
   *
   * Clients must not see a partially restored database, even if this process crashes. The method
   * therefore locks the database by replacing its catalog with a placeholder. The last transaction
   * restores the catalog, which unlocks the database.
   */
  async #restoreDatabase(database: string): Promise<void> {
    const key = Buffer.from(new TablesLayout(database).catalog, 'latin1')
    const commits = this.#commits
    this.#options.signal?.throwIfAborted()
    await this.#setRestoreMarker(database, { isLocked: true })
    this.#lockedDatabase = database
    // Do not pass the abort signal. An aborted write may or may not have been applied.
    const { revision, previous } = await this.#client
      .put(key, CLOSED_CATALOG, { previous: true })
      .catch((error: unknown) => {
        if (isNotApplied(error)) this.#lockedDatabase = null
        throw error
      })
    this.#firstRevision ??= await this.#findLockRevision(key, revision, previous)
    const own = { key, modRevision: revision }
    try {
      await this.#reconcile(database, own)
    } catch (error) {
      if (this.#commits === commits && !isLocked(previous?.value)) {
        const success = [toOperation({ key, value: previous?.value })]
        // No data was changed, so try to unlock the database. If that fails, the caller is told to
        // retry the restore.
        const [opened] = await Promise.allSettled([this.#client.txn({ compare: [own], success })])
        if (opened.status === 'fulfilled' && opened.value.succeeded) this.#lockedDatabase = null
      }
      throw error
    }
    this.#lockedDatabase = null
    await this.#setRestoreMarker(database, { isLocked: false })
  }

  /**
   * Creates or deletes the marker key that `coracle status` uses to report a restore in progress.
   * Errors are ignored, because the user may lack permission to write the key.
   */
  async #setRestoreMarker(database: string, state: { readonly isLocked: boolean }): Promise<void> {
    const key = Buffer.from(BACKUP_KEYS.putBack + database, 'latin1')
    const client = this.#client
    await Promise.allSettled([state.isLocked ? client.put(key, '') : client.delete(key)])
  }

  /**
   * Returns the revision at which the database was locked. If an interrupted restore had already
   * locked the database, returns the revision of that earlier lock.
   */
  async #findLockRevision(key: Buffer, revision: number, previous?: Pair | null): Promise<number> {
    if (!previous || !isLocked(previous.value)) return revision
    const [before] = await Promise.allSettled([
      this.#client.get(key, { revision: previous.modRevision - 1 }),
    ])
    // If older history was compacted, use the earliest known revision.
    const earlier = before.status === 'fulfilled' ? before.value : null
    return await this.#findLockRevision(key, previous.modRevision, earlier)
  }

  /**
   * Repeatedly compares the database with the backup and writes the differences. The original plan
   * may be stale, because clients could write until the database was locked.
   */
  async #reconcile(database: string, own: { key: Buffer; modRevision: number }): Promise<void> {
    for (let round = 0; round < MAX_PASSES; round++) {
      const steps = await this.#plan.compareAgain(database, this.#options.signal)
      const catalog = steps.find(({ key }) => key.equals(own.key))
      if (catalog?.modRevision !== own.modRevision) break
      const others = steps.filter((step) => step !== catalog)
      if (others.length > 0) await this.#write(others, [own])
      else {
        // Also delete the marker keys that transactions use for conflict detection. A transaction
        // that read a range before the restore will then fail its conflict check.
        const markers = {
          prefix: Buffer.from(new TablesLayout(database).deletionMarkers, 'latin1'),
        }
        if (await this.#commit([own], [toOperation(catalog), { delete: markers }])) return
      }
    }
    throw new Conflict('another restore or another tool is writing to the database')
  }

  /**
   * Writes the planned changes in batches. Stops and returns false if a key was modified
   * concurrently.
   */
  async #write(steps: readonly Step[], conditions: readonly Condition[] = []): Promise<boolean> {
    for (const batch of splitIntoTransactions(steps)) {
      const compare = batch.flatMap(({ key, modRevision }) =>
        modRevision === null ? [] : { key, modRevision },
      )
      // Grant a new lease, because the original leases could expire before the write.
      const ttl = Math.max(...batch.map((step) => step.ttl ?? 0))
      const lease = ttl > 0 ? (await this.#client.leases.grant(ttl)).id : 0n
      const writes = batch.map((step) => toOperation(step, step.ttl ? lease : 0n))
      if (!(await this.#commit([...conditions, ...compare], writes))) return false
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
    if (this.#commits > 0 || this.#lockedDatabase !== null) {
      const closed = this.#lockedDatabase && toText(this.#lockedDatabase)
      const urgency =
        closed === null
          ? ''
          : `. Requests to the database ${closed} may block until the retry completes`
      const message = `the restore may be only partially applied (${describe(cause)}): retry with the same restore point${urgency}`
      return new BackupError('UNFINISHED', message, { cause })
    }
    if (!(cause instanceof Conflict)) return cause
    const advice = 'stop all writers under the prefix and retry'
    return new BackupError('CHANGED', `${cause.message}, so nothing was restored: ${advice}`)
  }
}

class Conflict extends Error {}

function isNotApplied(error: unknown): boolean {
  return error instanceof ClientError && error.outcome === 'not-applied'
}

function toOperation({ key, value }: Pick<Step, 'key' | 'value'>, lease = 0n): Operation {
  return value === undefined ? { delete: key } : { put: key, value, lease }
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
