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
import { BACKUP_KEYS, measureBackupAge, parseBackupStatus } from '@coracle/etcd-protocol'
import { ARCHIVE } from './bucket.ts'
import type { Dependencies } from './dependencies.ts'
import { type History, type State, WRITERS } from './history.ts'
import { createPlatform } from './platform.ts'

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

export class Auditor {
  readonly #deployment: Dependencies
  readonly #unnoticedMs: number
  readonly #source: SourceOptions
  /** Points that a status has reported as restorable. */
  readonly #promised: Moment[] = []

  constructor(deployment: Dependencies) {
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
    this.#source = { from: ARCHIVE, platform }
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
    ])
    await check()
  }

  /** Checks the status against a restore. Returns its timeline if it is "up to date". */
  async checkStatus(): Promise<string | null> {
    const { world, history } = this.#deployment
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
    else if (restored.missingSince < (ageMs === 0 ? askedAt : now - ageMs))
      world.violated('honest status', `the age is ${ageMs} ms, but ${this.#describe(restored)}`)
    else this.#promised.push(restored.backup.moment)
    return ageMs === 0 ? timeline : null
  }

  /** Restores to the first time at which a random recent write may not be silently missing. */
  async checkRecentWrite(): Promise<void> {
    const { world, history } = this.#deployment
    const times = WRITERS.flatMap((writer) => history.writesOf(writer).slice(-20))
      .map(({ acknowledgedAt }) => acknowledgedAt + this.#unnoticedMs + 1)
      .filter((time) => time <= world.timeOfDay())
    if (times.length > 0) await this.checkTime(world.random.pick(times))
  }

  /** Restores to a time. Returns true if the restore reports that the archive covers the time. */
  async checkTime(time: number): Promise<boolean> {
    const { world } = this.#deployment
    const restored = await this.restore({ at: new Date(time) })
    if (restored instanceof BackupError) return false
    const { backup, history, missingSince } = restored
    const what = `a restore to ${world.timeOfDay() - time} ms ago`
    if (history.findLastIncluded(restored) > time)
      world.violated('exact restore', `${what} contains a later write`)
    if (!backup.mayBeStale && missingSince < time - this.#unnoticedMs)
      world.violated('honest coverage', `${what} has no warning, but ${this.#describe(restored)}`)
    return !backup.mayBeStale
  }

  /** Checks that `verifyBackups` finds no problem. */
  async checkIntact(): Promise<void> {
    const { problems } = await verifyBackups(this.#source)
    if (problems.length > 0) this.#deployment.world.violated('intact archive', problems.join('; '))
  }

  /** Restores a state, and compares it with the model. Returns the error if the restore fails. */
  async restore(target: Target): Promise<Restored | BackupError> {
    const { world, timelines } = this.#deployment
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
    const difference = history.compare(state)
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
    const { random, plan, timeOfDay } = this.#deployment.world
    const kept = this.#promised.filter(({ time }) => time.getTime() > timeOfDay() - plan.keepMs)
    if (kept.length > 0) await this.#expectRestorable('retention', random.pick(kept))
  }

  async #expectRestorable(property: string, { timeline, revision }: Moment): Promise<void> {
    const restored = await this.restore({ timeline, revision })
    if (restored instanceof BackupError)
      this.#deployment.world.violated(property, `revision ${revision}: ${restored.message}`)
  }

  /** Checks that `verifyBackups` rejects a maximum age that a restore does not meet. */
  async #checkMaxAge(): Promise<void> {
    const { world } = this.#deployment
    const restored = await this.restore({})
    if (restored instanceof BackupError) return
    const maxAgeMs = world.timeOfDay() - restored.missingSince - 1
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
  const pairs = new Map<string, { text: string; modRevision: number }>()
  for await (const changes of contents.changes())
    for (const { kv, isDeletion } of changes) {
      const key = Buffer.from(kv.key).toString()
      if (isDeletion) pairs.delete(key)
      else pairs.set(key, { text: Buffer.from(kv.value).toString(), modRevision: kv.modRevision })
    }
  return pairs
}
