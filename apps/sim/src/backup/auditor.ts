/**
 * Compares what the backups report with what a restore delivers. Restores use the real code, but
 * take no virtual time, so each one sees the bucket at a single instant.
 */
import {
  BackupError,
  type BackupState,
  listBackups,
  type Moment,
  type MomentOptions,
  openBackup,
  type SourceOptions,
  verifyBackups,
} from '@coracle/backup'
import { BACKUP_KEYS, measureBackupAge, parseBackupStatus } from '@coracle/etcd-protocol/internal'
import { ARCHIVE } from './bucket.ts'
import type { Dependencies } from './dependencies.ts'
import { type History, readState, type State, WRITERS } from './history.ts'
import type { Leases } from './leases.ts'
import { createPlatform } from './platform.ts'
import { hasUsers, type Users } from './users.ts'

/**
 * A restore to a time need not warn about a delay that is shorter than this plus `intervalMs`,
 * because the agent looks for a backlog only once per flush.
 */
const UNNOTICED_DELAY_MS = 1_500

export interface Restored extends State {
  readonly backup: BackupState
  readonly history: History
  /** When the first missing write was acknowledged, or Infinity if no write is missing. */
  readonly missingSince: number
}

type Target = Pick<MomentOptions, 'at' | 'revision' | 'timeline'>

type Audited = Dependencies & { readonly leases: Leases; readonly users: Users }

export class Auditor {
  readonly #deployment: Audited
  readonly #unnoticedMs: number
  readonly #source: SourceOptions
  /** Points that a status has reported as restorable, and their earliest possible true time. */
  readonly #promised: { readonly moment: Moment; readonly savedAt: number }[] = []
  /** The highest auth revision that the latest state of each timeline has had. */
  readonly #authRevisions = new Map<string, number>()

  constructor(deployment: Audited) {
    this.#deployment = deployment
    const { world, bucket } = deployment
    this.#unnoticedMs = world.plan.intervalMs + UNNOTICED_DELAY_MS
    const clock = {
      now: () => world.clock.now,
      timeOfDay: world.timeOfDay,
      schedule: queueMicrotask,
      after: (_: number, action: () => void) => (queueMicrotask(action), () => {}),
    }
    const platform = createPlatform({
      ...world.plan,
      clock,
      random: world.random,
      store: bucket.inspect(),
    })
    this.#source = { from: ARCHIVE, keyFile: world.plan.keyFile, platform }
  }

  /** Runs one of the checks. */
  async sample(): Promise<void> {
    const { random } = this.#deployment.world
    const check = random.pick([
      () => this.checkStatus(),
      () => this.checkStatus(),
      () => this.checkRecentWrite(),
      () => this.#checkListing(),
      () => this.#checkRetention(),
      () => this.#checkMaxAge(),
      () => this.#checkWrongKey(),
    ])
    await check()
  }

  /** Checks the status against a restore. Returns its timeline if it is "up to date". */
  async checkStatus(): Promise<string | null> {
    const { world, history, clocks } = this.#deployment
    const askedAt = world.timeOfDay()
    const read = await this.#deployment.call(history, (client) => client.range(BACKUP_KEYS.status))
    const [pair] = read?.pairs ?? []
    const status = parseBackupStatus(pair?.text ?? '')
    if (!pair || !status?.timeline || status.revision === 0) return null
    const { timeline, revision } = status
    const [{ modRevision }, now] = [pair, world.timeOfDay()]
    const isLastWrite = modRevision === read?.revision
    const ageMs = measureBackupAge(status, { isLastWrite, modRevision, now })
    world.record(ageMs === 0 ? 'status: up to date' : 'status: behind', `${revision}, ${ageMs} ms`)
    const restored = await this.#restoreLatest(timeline)
    if (restored === null || restored.revision < revision)
      world.violated('honest status', `revision ${revision} of ${timeline} cannot be restored`)
    else if (restored.missingSince < (ageMs === 0 ? askedAt : now - ageMs - clocks.aheadMs))
      world.violated('honest status', `the age is ${ageMs} ms, but ${this.#describe(restored)}`)
    else this.#recordPromise(restored.backup)
    return ageMs === 0 ? timeline : null
  }

  /** Restores to the first time at which a random recent write may not be silently missing. */
  async checkRecentWrite(): Promise<void> {
    const { world, history, clocks } = this.#deployment
    const times = WRITERS.flatMap((writer) => history.writesOf(writer).slice(-20))
      .map(({ acknowledgedAt }) => acknowledgedAt + this.#unnoticedMs + 1)
      .filter((time) => time <= world.timeOfDay())
    if (times.length === 0) return
    // Only the first offset tests the coverage. The second selects times that may occur twice.
    const offsets = [clocks.aheadMs, world.random.whole(-clocks.behindMs, clocks.aheadMs)]
    await this.checkTime(world.random.pick(times) + world.random.pick(offsets))
  }

  /** Restores to a time. Returns true if the restore reports that the archive covers the time. */
  async checkTime(time: number): Promise<boolean> {
    const { world, clocks, users } = this.#deployment
    const restored = await this.restore({ at: new Date(time) })
    if (restored instanceof BackupError) return false
    const { backup, history, missingSince } = restored
    const what = `a restore to ${world.timeOfDay() - time} ms ago`
    if (history.findLastIncluded(restored) > time + clocks.behindMs)
      world.violated('exact restore', `${what} contains a later write`)
    if (users.findLastIncluded(backup.contents.auth) > time + clocks.behindMs)
      world.violated('exact restore', `${what} contains a later user`)
    if (!backup.mayBeStale && missingSince < time - this.#unnoticedMs - clocks.aheadMs)
      world.violated('honest coverage', `${what} has no warning, but ${this.#describe(restored)}`)
    return !backup.mayBeStale
  }

  /** The retention period counts back from the previous full backup, even after a clock jump. */
  mustRetain(time: number): boolean {
    const { world, bucket, clocks } = this.#deployment
    return time - clocks.behindMs > (bucket.fullBackupTimes.at(-2) ?? 0) - world.plan.keepMs
  }

  /** Whether the status has a time that is not in the future, as after a clock correction. */
  async isStatusTimeValid(): Promise<boolean> {
    const { world, history } = this.#deployment
    const pair = await this.#deployment.call(history, (client) => client.get(BACKUP_KEYS.status))
    return (parseBackupStatus(pair?.text ?? '')?.time ?? Infinity) <= world.timeOfDay()
  }

  /**
   * Checks that a restore without options selects the running cluster's history, and has the
   * cluster's keys. Returns true if it also has the cluster's leases, users and roles, which the
   * agent finds by polling.
   */
  async checkLatest(): Promise<boolean> {
    const { world, history } = this.#deployment
    const restored = await this.restore({})
    if (restored instanceof BackupError || restored.history !== history) {
      const why = restored instanceof BackupError ? restored.message : 'it is from before a restore'
      world.violated('latest timeline', `the latest state cannot be restored: ${why}`)
      return false
    }
    const { contents } = restored.backup
    const ids = (await contents.leases()).map(({ id }) => id)
    const isCurrent = await this.#deployment.call(history, async (client) => {
      const { pairs } = await readState(client, restored.revision)
      for (const key of new Set([...pairs.keys(), ...restored.pairs.keys()])) {
        const [live, saved] = [pairs.get(key), restored.pairs.get(key)]
        if (live?.text !== saved?.text || live?.lease !== saved?.lease)
          world.violated('exact restore', `${key} differs at revision ${restored.revision}`)
      }
      const liveIds = await client.leases.list()
      const hasLeases = liveIds.length === ids.length && ids.every((id) => liveIds.includes(id))
      return hasLeases && (await hasUsers(client, contents.auth))
    })
    return isCurrent === true
  }

  /** Checks that `verifyBackups` finds no problem. */
  async checkIntact(): Promise<void> {
    const { problems } = await verifyBackups(this.#source)
    if (problems.length > 0) this.#deployment.world.violated('intact archive', problems.join('; '))
  }

  /** Restores a state, and compares it with the model. Returns the error if the restore fails. */
  async restore(target: Target): Promise<Restored | BackupError> {
    const { world, timelines, leases } = this.#deployment
    const backup = await openBackup({ ...this.#source, ...target }).catch(toBackupError)
    if (backup instanceof BackupError) {
      world.record(`restore: ${backup.code}`, `${JSON.stringify(target)}: ${backup.message}`)
      return backup
    }
    const { timeline, revision } = backup.moment
    const state = { revision, pairs: await readPairs(backup) }
    const history = timelines.get(timeline) as History
    const what = `${JSON.stringify(target)} gives revision ${revision} of ${timeline}`
    world.record(backup.mayBeStale ? 'restore: with a warning' : 'restore: complete', what)
    world.tally.reads += 1
    const difference =
      history.compare(state) ?? leases.compare(state, await backup.contents.leases())
    if (difference !== null) world.violated('exact restore', `${what}, which ${difference}`)
    if (revision !== (target.revision ?? revision)) world.violated('exact restore', what)
    return { ...state, backup, history, missingSince: history.findFirstMissing(state) }
  }

  /** Restores the newest state, following the advice of the error if the last files have a gap. */
  async #restoreLatest(timeline: string): Promise<Restored | null> {
    let restored = await this.restore({ timeline })
    if (restored instanceof BackupError && restored.lastWhole !== null)
      restored = await this.restore({ timeline, revision: restored.lastWhole.revision })
    return restored instanceof BackupError ? null : restored
  }

  #recordPromise({ moment, contents: { auth } }: BackupState): void {
    const { world, clocks } = this.#deployment
    this.#promised.push({ moment, savedAt: moment.time.getTime() - clocks.aheadMs })
    if (auth.revision < (this.#authRevisions.get(moment.timeline) ?? 0))
      world.violated('exact restore', `revision ${moment.revision} lacks a saved user change`)
    this.#authRevisions.set(moment.timeline, auth.revision)
  }

  async #checkListing(): Promise<void> {
    const { random } = this.#deployment.world
    const report = await listBackups(this.#source).catch(toBackupError)
    const spans =
      report instanceof BackupError ? [] : report.timelines.flatMap((each) => each.spans)
    if (spans.length === 0) return
    const { first, last } = random.pick(spans)
    const revision = random.whole(first.revision, last.revision)
    await this.#expectRestorable('honest coverage', { ...first, revision })
  }

  async #checkRetention(): Promise<void> {
    const { world } = this.#deployment
    const kept = this.#promised.filter(({ savedAt }) => this.mustRetain(savedAt))
    const [oldest] = kept
    if (oldest === undefined) return
    for (const { moment } of new Set([oldest, world.random.pick(kept)]))
      await this.#expectRestorable('retention', moment)
  }

  async #checkWrongKey(): Promise<void> {
    const { world } = this.#deployment
    const promised = this.#promised.at(-1)
    if (promised === undefined) return
    const { timeline } = promised.moment
    const options = { ...this.#source, timeline, keyFile: world.drawWrongKeyFile() }
    const result = await openBackup(options).catch(toBackupError)
    if (!(result instanceof BackupError) || result.code !== 'WRONG_KEY')
      world.violated('one key', 'a restore with a wrong key does not fail with WRONG_KEY')
  }

  async #expectRestorable(property: string, { timeline, revision }: Moment): Promise<void> {
    const restored = await this.restore({ timeline, revision })
    if (restored instanceof BackupError)
      this.#deployment.world.violated(property, `revision ${revision}: ${restored.message}`)
  }

  /** Checks that `verifyBackups` rejects a maximum age that a restore does not meet. */
  async #checkMaxAge(): Promise<void> {
    const { world, clocks } = this.#deployment
    const restored = await this.restore({})
    if (restored instanceof BackupError) return
    const maxAgeMs = world.timeOfDay() - restored.missingSince - clocks.aheadMs - 1
    if (maxAgeMs < 1) return
    const { problems } = await verifyBackups({ ...this.#source, maxAgeMs })
    if (problems.length === 0)
      world.violated('honest coverage', `verify passes, but ${this.#describe(restored)}`)
  }

  #describe({ revision, missingSince }: Restored): string {
    const ageMs = this.#deployment.world.timeOfDay() - missingSince
    return `revision ${revision} lacks a write that was acknowledged ${ageMs} ms ago`
  }
}

function toBackupError(error: unknown): BackupError {
  if (error instanceof BackupError) return error
  throw error
}

async function readPairs({ contents }: BackupState): Promise<State['pairs']> {
  const pairs = new Map<string, { text: string; modRevision: number; lease: bigint }>()
  for await (const changes of contents.changes())
    for (const { kv, isDeletion } of changes) {
      const key = Buffer.from(kv.key).toString()
      if (isDeletion) pairs.delete(key)
      else pairs.set(key, { ...kv, text: Buffer.from(kv.value).toString() })
    }
  return pairs
}
