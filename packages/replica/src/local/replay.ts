import type { Command, NodeId } from '@coracle/raft-core'
import { decodeInSlices } from '../codec/decode.ts'
import type { Work } from '../codec/work.ts'
import type { Versions } from '../machine.ts'
import type { Batch, Call, Entry, Release } from '../state/entries.ts'
import { Interpreter, type Replicated } from '../state/interpreter.ts'
import { type Outcome, sumOutcomes } from '../state/outcome.ts'
import { listLacking, type Session } from '../state/sessions.ts'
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
  /** The commands whose source text is not that of their caller. */
  readonly #edited = new Set<string>()
  #isTimerEdited = false
  #missing: string | null = null
  #differing: readonly Call[] | null = null
  /** The members differed among themselves, so no code can give all that their callers were told. */
  #wasDivided = false
  #wasTransferred = false
  #isOtherEngine = false
  readonly #registered = new Set<NodeId>()

  constructor(versions: Versions, release: Release, snapshot: Origin | null) {
    this.#versions = versions
    this.#release = release
    this.#snapshot = snapshot
  }

  /** Nothing so far casts doubt on the state. */
  get isFaithful(): boolean {
    const isEdited = this.#edited.size > 0 || this.#isTimerEdited
    return !isEdited && this.#missing === null && this.#differing === null && !this.#wasTransferred
  }

  applied(command: Command, entry: Entry): void {
    this.#commands.push(command)
    if (entry.type === 'register') this.#registered.add(entry.member)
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
      if (source !== findSource(this.#release)) this.#edited.add(name)
      for (const { release } of sessions.values())
        this.#wasDivided ||= findSource(release) !== source
      this.#isOtherEngine ||= caller.release?.engine !== this.#release.engine
    }
  }

  fired({ format, version, sessions }: Replicated): void {
    const own = this.#release.code.get(version)?.onTimer
    const known = [...sessions.values()].map(({ release }) => release?.code.get(version)?.onTimer)
    this.#isTimerEdited ||= format === 2 && !known.includes(own)
  }

  /** These calls gave their callers other outcomes than here. */
  differed(calls: readonly Call[]): void {
    this.#differing ??= calls
  }

  /** `unconfirmed` are the calls whose outcomes the log does not tell. */
  *conclude(
    { member, unconfirmed }: { readonly member: NodeId; readonly unconfirmed: readonly Call[] },
    { wasThawed }: Replicated,
  ): Work<Finding | null> {
    if (this.isFaithful) return null
    if (this.#missing !== null) {
      const why = `the log has calls of ${this.#missing}, a command that this code lacks`
      return { doubt: 'contradicted', why, isMissing: true }
    }
    const ifUnited = this.#wasDivided ? 'unverified' : 'contradicted'
    const isEdited = this.#edited.size > 0 || this.#isTimerEdited
    if (this.#differing !== null) {
      const why = `replaying ${formatCalls(this.#differing)} gives another outcome than its caller got`
      // A refusal must have a way out, and no code would give these outcomes again.
      const isExcused = !isEdited && (this.#isOtherEngine || wasThawed || (yield* this.#varies()))
      if (isExcused) return { doubt: 'unverified', why: `${why}: it is not deterministic` }
      return { doubt: ifUnited, why }
    }
    const unknown = unconfirmed.filter(([name]) => this.#edited.has(name))
    if (unknown.length > 0) {
      const why = `${formatCalls(unknown)} has changed, and the log ends before the outcome of its last call`
      // The last member to close may leave calls in the log that only the next start commits.
      const wasClosed = this.#snapshot?.isFinal === true && !this.#registered.has(member)
      return { doubt: wasClosed ? 'unverified' : ifUnited, why }
    }
    if (!isEdited) return { doubt: 'unverified', why: 'replicas had diverged before this start' }
    const names = [...this.#edited, ...(this.#isTimerEdited ? ['onTimer'] : [])].join(', ')
    return {
      doubt: 'unverified',
      why: `the log was replayed with changed code for ${names}: the results are the same, but the state may differ`,
    }
  }

  /** Whether a second replay gives other outcomes than the first. */
  *#varies(): Work<boolean> {
    let sum = 0
    const interpreter = new Interpreter(this.#versions, {
      ran: (_batch, _caller, outcomes) => (sum = addOutcomes(sum, outcomes)),
      fired() {},
      notMigrated() {},
    })
    if (this.#snapshot !== null) yield* interpreter.restore(this.#snapshot.chunks)
    for (const { data, index } of this.#commands) {
      yield* interpreter.apply((yield* decodeInSlices([data])) as Entry, index)
      yield
    }
    return sum !== this.#sum
  }
}

function addOutcomes(sum: number, outcomes: readonly Outcome[]): number {
  return (sum * 31 + sumOutcomes(outcomes)) % 2 ** 32
}
