/** Plans an in-place restore by diffing a key prefix against a backup. */
import { type Bytes, type CallOptions, Code, type EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, TablesLayout } from '@coracle/etcd-protocol/internal'
import type { KeyValue, KvContents } from '@coracle/kv-state-machine'
import {
  checkBytes,
  checkMethods,
  checkObject,
  checkOptional,
  checkOptionNames,
} from '@coracle/raft-core/checks'
import { toLatin1 } from '../base/bytes.ts'
import { BackupError } from '../base/error.ts'
import { nullIf } from '../follow/source.ts'
import type { BackupState } from '../restore/open-state.ts'
import { fetchStatus } from '../run/status.ts'
import { type ApplyOptions, type Plan, type Step, Writer } from './apply.ts'
import {
  checkUnlocked,
  checkPartialRestore,
  findDatabase,
  listOuterDatabases,
  toText,
} from './databases.ts'
import { findResultDatabase, ResultPlanner } from './results.ts'
import { type AffectedSchedule, findAffectedSchedules, isCursorKey } from './schedules.ts'

export interface PutBackOptions extends Pick<CallOptions, 'signal'> {
  /** The key prefix to restore. An empty prefix selects all keys. */
  readonly prefix: Bytes
  /**
   * Allows the restore even if the backup may not be complete up to the requested time. Any writes
   * that are missing from the backup will be lost.
   */
  readonly allowStale?: boolean | undefined
}

export interface PutBack {
  /** The cluster revision that the plan is based on. */
  readonly revision: number
  /** The planned changes, sorted by key. */
  readonly changes: readonly {
    readonly key: Uint8Array
    readonly type: 'create' | 'change' | 'delete'
  }[]
  /**
   * Number of keys that differ from the backup but will not be restored, because they are attached
   * to a lease. The idempotency results of a database in `databases` are restored, and not counted.
   */
  readonly leased: number
  /**
   * Prefixes of the affected `@coracle/tables` databases. Each database is reset to its backed-up
   * state, so writes made after planning are also reverted. Requests to a database block while it
   * is being restored.
   */
  readonly databases: readonly string[]
  /**
   * The `@coracle/coordination` schedules that have made progress since the restore point, inside
   * or outside the prefix. Always set by {@link planPutBack}, and empty if there are no changes.
   */
  readonly schedules?: readonly AffectedSchedule[]
  /**
   * Applies the plan in one or more transactions. Returns `revisionBefore`, the cluster's revision
   * just before the first write. To undo the operation, wait until that revision is backed up and
   * then restore it.
   *
   * Rejects with:
   * - `CHANGED` if a key was modified after planning. Keys in `databases` are exempt.
   * - `UNFINISHED` if the plan may be partially applied. Create and apply a new plan to finish the
   *   restore. Do the same after a crash.
   *
   * All errors except `UNFINISHED` leave the data unchanged.
   */
  apply(options?: ApplyOptions): Promise<{ readonly revisionBefore: number }>
}

type Saved = ReadonlyMap<string, Pick<KeyValue, 'value' | 'lease'>>

/**
 * Plans an in-place restore of a key prefix without modifying the cluster. The backed-up values are
 * held in memory.
 *
 * Rejects with a client error if a request fails, or with:
 * - `PART_OF_DATABASE` if the restore would leave a database inconsistent.
 * - `NOT_FOUND` if `state.mayBeStale` is true and `allowStale` is not set.
 * - `AMBIGUOUS` if the backup was written by a clone of this cluster and no timeline was specified.
 *
 * @example
 * const plan = await planPutBack(etcd, state, { prefix: 'shop/' })
 * await plan.apply()
 */
export async function planPutBack(
  client: EtcdClient,
  state: BackupState,
  options: PutBackOptions,
): Promise<PutBack> {
  checkMethods('client', client, ['txn', 'pages'])
  checkMethods('state', state, ['snapshot'])
  checkObject('options', options)
  checkOptionNames('planPutBack', options, ['prefix', 'allowStale', 'signal'])
  if (typeof options.prefix !== 'string') checkBytes('prefix', options.prefix)
  checkOptional(options, { allowStale: 'boolean' })
  const { signal, allowStale = false } = options
  await checkTimeline(client, state, signal)
  const prefix = toLatin1(Buffer.from(options.prefix))
  const outer = listOuterDatabases(prefix).map((database) => new TablesLayout(database).catalog)
  const saved = await readSaved(
    state.contents,
    (key) => key.startsWith(prefix) || outer.includes(key) || isCursorKey(key),
  )
  for (const key of outer) {
    checkPartialRestore(prefix, key, saved.get(key)?.value)
    checkPartialRestore(
      prefix,
      key,
      (await client.get(Buffer.from(key, 'latin1'), { signal }))?.value,
    )
    if (!key.startsWith(prefix)) saved.delete(key)
  }
  for (const [key, { value }] of saved) checkUnlocked(key, value)
  const sources = { client, saved, results: new ResultPlanner(client) }
  const { steps, leased, revision } = await compare(sources, prefix, signal)
  if (state.mayBeStale === true && !allowStale && steps.length > 0)
    throw new BackupError(
      'NOT_FOUND',
      'the archive does not cover the requested time, so an in-place restore could revert writes made before that time. Choose a revision, or accept the older state with --allow-stale (the option allowStale)',
      { lastWhole: state.moment },
    )
  const databases = [...new Set(steps.flatMap(({ database }) => database ?? []))]
  const compareAgain: Plan['compareAgain'] = async (database, stop) =>
    (await compare(sources, database, stop)).steps.filter((step) => step.database === database)
  const plan = { steps, revision, databases, compareAgain }
  return {
    revision,
    leased,
    changes: steps.map(({ key, type }) => ({ key, type })),
    databases: databases.map(toText),
    schedules: steps.length > 0 ? await findAffectedSchedules(client, saved, prefix, signal) : [],
    apply: async (how = {}) => {
      checkOptionNames('apply', how, ['signal', 'count'])
      return { revisionBefore: await new Writer(client, plan, how).run() }
    },
  }
}

async function readSaved(
  contents: KvContents,
  isWanted: (key: string) => boolean,
): Promise<Map<string, Pick<KeyValue, 'value' | 'lease'>>> {
  const saved = new Map<string, Pick<KeyValue, 'value' | 'lease'>>()
  for await (const changes of contents.changes())
    for (const { kv, isDeletion } of changes) {
      const key = toLatin1(kv.key)
      if (!isWanted(key) || key.startsWith(BACKUP_KEYS.prefix)) continue
      if (isDeletion) saved.delete(key)
      else saved.set(key, { value: Buffer.from(kv.value), lease: kv.lease })
    }
  return saved
}

async function compare(
  { client, saved, results }: { client: EtcdClient; saved: Saved; results: ResultPlanner },
  prefix: string,
  signal: AbortSignal | undefined,
): Promise<{ steps: readonly Step[]; leased: number; revision: number }> {
  const differences = new Map<string, Omit<Step, 'database'>>()
  const databases = new Set<string>()
  const missing = new Set([...saved.keys()].filter((name) => name.startsWith(prefix)))
  const resultKeys = new Map<string, Pick<KeyValue, 'value' | 'lease'> | undefined>()
  let [leased, revision] = [0, 0]
  const add = (name: string, now?: Pick<KeyValue, 'value' | 'lease' | 'modRevision'>): void => {
    const then = saved.get(name)
    const owner = findResultDatabase(name, then ?? now)
    const database = owner ?? findDatabase(name, then?.value) ?? findDatabase(name, now?.value)
    if (database?.startsWith(prefix)) databases.add(database)
    if (now && then?.lease === now.lease && Buffer.compare(then.value, now.value) === 0) return
    if (owner?.startsWith(prefix)) {
      resultKeys.set(name, now)
      return
    }
    // Skip keys that are attached to a lease. They usually represent locks or sessions, which are
    // unsafe to recreate or delete.
    if ((then ?? now)?.lease !== 0n) leased++
    else
      differences.set(name, {
        type: !now ? 'create' : then ? 'change' : 'delete',
        key: Buffer.from(name, 'latin1'),
        value: then?.value,
        modRevision: now?.modRevision ?? 0,
      })
  }
  for await (const page of client.pages({ prefix: Buffer.from(prefix, 'latin1') }, { signal })) {
    revision = page.revision
    for (const pair of page.pairs) {
      const name = toLatin1(pair.key)
      missing.delete(name)
      if (!name.startsWith(BACKUP_KEYS.prefix)) add(name, pair)
    }
  }
  for (const name of missing) add(name)
  for (const [name, current] of resultKeys) {
    const step = await results.plan(name, { saved: saved.get(name), current }, signal)
    if (step !== null) differences.set(name, step)
  }
  const steps = [...differences].flatMap(([name, step]) => {
    const database = listOuterDatabases(name).findLast((each) => databases.has(each)) ?? null
    // Skip deletion markers, which are internal keys used to detect transaction conflicts.
    return database && name.startsWith(new TablesLayout(database).deletionMarkers)
      ? []
      : { ...step, database }
  })
  return { steps: steps.sort((a, b) => Buffer.compare(a.key, b.key)), leased, revision }
}

/**
 * Guards against restoring another cluster's data.
 *
 * By default, a restore uses the newest timeline in the archive. That timeline may belong to a
 * clone, such as a staging cluster. Throws `AMBIGUOUS` if this cluster is still on an older
 * timeline.
 */
async function checkTimeline(
  client: EtcdClient,
  { moment, presumedEnded = [] }: BackupState,
  signal: AbortSignal | undefined,
): Promise<void> {
  if (presumedEnded.length === 0) return
  // Ignore a permission error, because the user may have access only to the prefix being restored.
  const found = await fetchStatus(client, { signal }).catch(nullIf(Code.PERMISSION_DENIED))
  const own = found?.status?.timeline
  if (own && presumedEnded.includes(own))
    throw new BackupError(
      'AMBIGUOUS',
      `this cluster's timeline is ${own}, but another cluster has since started timeline ${moment.timeline}, so nothing was changed: choose one of them with the timeline option`,
    )
}
