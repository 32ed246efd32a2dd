import type { Command, LogIndex, NodeId } from '@coracle/raft-core'
import { decodeInSlices } from '../codec/decode.ts'
import { finish, type Work } from '../codec/work.ts'
import type { Versions } from '../machine.ts'
import { INVALID } from '../state/comparison.ts'
import type { Batch, Call, Entry, Receipt, Release, Seal } from '../state/entries.ts'
import { Interpreter, type Replicated } from '../state/interpreter.ts'
import { type Outcome, sumOutcomes } from '../state/outcome.ts'
import { listLacking, listPresent, type Session, sessionOf } from '../state/sessions.ts'
import { withSystemClock } from '../state/system-clock.ts'
import { formatCalls } from './receipts.ts'

/** Why a replayed state may not be the one that the cluster had. */
export interface Finding {
  readonly doubt: 'unverified' | 'contradicted'
  readonly why: string
  /** The code lacks a command. */
  readonly isMissing?: true
}

/** The snapshot from which a replay begins. */
interface Origin {
  readonly chunks: readonly Uint8Array[]
  readonly isFinal: boolean
}

/**
 * Watches the entries that a process applies before its own registration. Other code may have
 * written them, and callers were told their outcomes.
 */
export class Replay {
  readonly #versions: Versions
  readonly #release: Release
  readonly #snapshot: Origin | null
  readonly #commands: Command[] = []
  /** Of all outcomes. */
  #sum = 0
  /** The commands, and `onTimer`, whose source text is not the one that first ran the entry. */
  readonly #edited = new Set<string>()
  /** The batches with calls of those commands, by `formatBatchId`. */
  readonly #editedBatches = new Set<string>()
  /** The log has a receipt for one of them, so its callers rely on what the previous code did. */
  #wasAnswered = false
  /** The previous process of this member has ended by `close`. */
  #wasClosed = false
  #missing: string | null = null
  #differing: readonly Call[] | null = null
  /** The members differed among themselves, so no code can give all that their callers were told. */
  #wasDivided = false
  #wasTransferred = false
  #isOtherEngine = false
  /** The state could not be encoded, so the code that wrote the log cannot leave a snapshot. */
  #wasInvalid = false
  #seal: Seal | null = null
  /** Whether the replay has ended in the state that was sealed; null if the log has no seal of it. */
  #isSealed: boolean | null = null
  readonly #registered = new Set<NodeId>()

  constructor(versions: Versions, release: Release, snapshot: Origin | null) {
    this.#versions = versions
    this.#release = release
    this.#snapshot = snapshot
  }

  /** Nothing so far casts doubt on the state. */
  get isFaithful(): boolean {
    const isSameCode = this.#edited.size === 0 && this.#missing === null
    return isSameCode && this.#differing === null && !this.#wasTransferred
  }

  applied(command: Command, entry: Entry): void {
    this.#commands.push(command)
    if (entry.type === 'register') this.#registered.add(entry.member)
    if (entry.type === 'batch' || entry.type === 'receipt') this.#noteReceipts(entry)
    if (entry.type === 'receipt') this.#seal = entry.seal ?? this.#seal
    this.#wasInvalid ||= (entry.type === 'report' ? entry : this.#seal)?.digest === INVALID
    this.#wasTransferred ||= entry.type === 'transfer'
    this.#wasDivided ||= entry.type === 'transfer' || (entry.type === 'check' && !!entry.mismatch)
  }

  ran(batch: Batch, caller: Session, outcomes: readonly Outcome[], replicated: Replicated): void {
    const { format, version, sessions } = replicated
    this.#sum = addOutcomes(this.#sum, outcomes)
    for (const name of new Set(batch.calls.map(([each]) => each))) {
      const findSource = (release: Release | undefined): string | undefined =>
        release?.code.get(version)?.commands.get(name)
      const wasRun =
        format === 1
          ? caller.version === version
          : listLacking(sessions, version, name).length === 0
      if (wasRun && findSource(this.#release) === undefined) this.#missing ??= name
      if (!wasRun || format === 1) continue
      const source = findSource(caller.release)
      if (source !== findSource(this.#release)) {
        this.#edited.add(name)
        this.#editedBatches.add(formatBatchId(batch.session, batch.sequence))
      }
      for (const { release } of listPresent(sessions))
        this.#wasDivided ||= findSource(release) !== source
      this.#isOtherEngine ||= caller.release?.engine !== this.#release.engine
    }
  }

  fired({ format, version, sessions }: Replicated): void {
    const own = this.#release.code.get(version)?.onTimer
    const known = listPresent(sessions).map(({ release }) => release?.code.get(version)?.onTimer)
    if (format === 1 || known.includes(own)) return
    this.#edited.add('onTimer')
    this.#wasDivided ||= new Set(known).size > 1
  }

  /** These calls gave their callers other outcomes than here. */
  differed(calls: readonly Call[]): void {
    this.#differing ??= calls
  }

  /** Call before the own registration. Only the last seal counts, so a start encodes the state once. */
  reachedEnd(member: NodeId, replicated: Replicated, computeDigest: () => string | null): void {
    const { changeIndex, sessions } = replicated
    // A close at rest takes no snapshot, and one without a majority is not in the log.
    this.#wasClosed =
      (this.#snapshot?.isFinal === true && !this.#registered.has(member)) ||
      sessionOf(sessions, member)?.absence !== undefined
    const seal = this.#seal
    const isCurrent = seal?.changeIndex === changeIndex && seal.digest !== INVALID
    this.#isSealed = isCurrent ? computeDigest() === seal.digest : null
  }

  *conclude({ wasThawed }: Replicated): Work<Finding | null> {
    if (this.isFaithful && this.#isSealed !== false) return null
    if (this.#missing !== null) {
      const why = `the log has calls of ${this.#missing}, a command that this code lacks`
      return { doubt: 'contradicted', why, isMissing: true }
    }
    const ifUnited = this.#wasDivided ? 'unverified' : 'contradicted'
    const isEdited = this.#edited.size > 0
    if (this.#differing !== null) {
      const why = `replaying ${formatCalls(this.#differing)} gives another outcome than its caller got`
      // A refusal must have a way out, and no code would give these outcomes again.
      const isExcused = !isEdited && (this.#isOtherEngine || wasThawed || (yield* this.#varies()))
      const cause = this.#isOtherEngine
        ? 'the version of Node has changed'
        : 'it is not deterministic'
      if (isExcused) return { doubt: 'unverified', why: `${why}: ${cause}` }
      return { doubt: ifUnited, why }
    }
    if (isEdited && this.#isSealed !== true) {
      const state = this.#isSealed === null ? 'cannot be shown to give the same' : 'gives another'
      const why = `${[...this.#edited].join(', ')} has changed, and replaying it ${state} state`
      // The last member to close may leave calls in the log that only the next start commits. A call
      // that was answered is in the last snapshot of its own member, unless that one has crashed.
      const isLeftOver = this.#wasClosed && !this.#wasAnswered
      return { doubt: isLeftOver || this.#wasInvalid ? 'unverified' : ifUnited, why }
    }
    if (this.#wasTransferred)
      return { doubt: 'unverified', why: 'replicas had diverged before this start' }
    if (this.#isSealed === true) return null
    // The same text has many innocent ways to another state, and a start never fails on a digest alone.
    const why =
      'the replay gives the same results, but another state than before: a command is not ' +
      'deterministic, or calls a function that has changed'
    return { doubt: 'unverified', why }
  }

  #noteReceipts({ session, receipts = [] }: Batch | Receipt): void {
    for (let at = 0; at < receipts.length; at += 2)
      this.#wasAnswered ||= this.#editedBatches.has(formatBatchId(session, receipts[at] as number))
  }

  /**
   * Whether a second replay gives other outcomes than the first. It sees the system clock as of each
   * entry: a result with the date of today would be the same twice in a row.
   */
  *#varies(): Work<boolean> {
    let sum = 0
    const interpreter = new Interpreter(this.#versions, {
      ran: (_batch, _caller, outcomes) => (sum = addOutcomes(sum, outcomes)),
      fired() {},
      notMigrated() {},
    })
    if (this.#snapshot !== null) yield* interpreter.restore(this.#snapshot.chunks)
    for (const { data, index } of this.#commands) {
      const entry = (yield* decodeInSlices([data])) as Entry
      const applying = interpreter.apply(entry, index)
      if ('now' in entry)
        withSystemClock(
          () => entry.now,
          () => finish(applying),
        )
      else yield* applying
      yield
    }
    return sum !== this.#sum
  }
}

function formatBatchId(session: LogIndex, sequence: number): string {
  return `${session}/${sequence}`
}

function addOutcomes(sum: number, outcomes: readonly Outcome[]): number {
  return (sum * 31 + sumOutcomes(outcomes)) % 2 ** 32
}
