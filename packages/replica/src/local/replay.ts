import type { Command, NodeId } from '@coracle/raft-core'
import { decodeInSlices } from '../codec/decode.ts'
import type { Work } from '../codec/work.ts'
import type { Versions } from '../machine.ts'
import { ReplayedEdits } from '../source-comparison/replayed-edits.ts'
import { INVALID } from '../state/comparison.ts'
import type { Deadlines } from '../state/deadlines.ts'
import type { Batch, Call, Entry, Release, StateChecksum } from '../state/entries.ts'
import { Interpreter, type Replicated } from '../state/interpreter.ts'
import { type Outcome, checksumOutcomes } from '../state/outcome.ts'
import { listLacking, type Session, sessionOf } from '../state/sessions.ts'
import { type ReplayFacts, type Finding, classifyReplay } from './replay-rules.ts'
import { TimerHistory } from './timer-history.ts'

/**
 * Matches source code that reads the system clock. Also matches `new Date` without parentheses,
 * which minifiers produce.
 */
const READS_CLOCK = /\bDate\.now\b|\bDate\(\)|\bnew Date\b(?!\()/

/** Information collected during log replay to detect divergence. */
type CollectedFacts = {
  -readonly [
    Name in Exclude<
      keyof ReplayFacts,
      'wasThawed' | 'isNondeterministic' | 'edited' | 'wasAcknowledged'
    >
  ]: ReplayFacts[Name]
}

/** The means to verify the state at the end of a replay. */
interface Evidence {
  /** Whether a fingerprint or a consistency check in the log confirms the state. */
  readonly isVerified: boolean
  readonly computeDigest: (timers: Deadlines) => string | null
}

/** The snapshot from which a replay begins. */
interface Origin {
  readonly chunks: readonly Uint8Array[]
  readonly isFinal: boolean
}

/**
 * Checks that replaying the log at startup gives the same command results as the original run. The
 * results can differ if the application code has changed. Replay is complete when this process's
 * own `register` entry is applied.
 */
export class ReplayVerifier {
  readonly #versions: Versions
  readonly #release: Release
  readonly #snapshot: Origin | null
  readonly #facts: CollectedFacts = {
    missing: null,
    differing: null,
    wasClosed: false,
    membersDisagreed: false,
    wasTransferred: false,
    wasInvalid: false,
    isOtherEngine: false,
    matchesChecksum: null,
  }
  readonly #commands: Command[] = []
  /** User functions that ran during replay. */
  readonly #functions = new Set<unknown>()
  /** Running checksum of all replayed command results. */
  #sum = 0
  readonly #edits: ReplayedEdits
  readonly #timers = new TimerHistory()
  #stateChecksum: StateChecksum | null = null
  readonly #registered = new Set<NodeId>()

  constructor(versions: Versions, release: Release, snapshot: Origin | null) {
    this.#versions = versions
    this.#release = release
    this.#snapshot = snapshot
    this.#edits = new ReplayedEdits(release)
  }

  /** Whether replay has shown no sign of divergence so far. */
  get isConsistent(): boolean {
    const { missing, differing, wasTransferred } = this.#facts
    return this.#edits.names.size === 0 && missing === null && differing === null && !wasTransferred
  }

  beforeTick(replicated: Replicated): void {
    this.#timers.beforeTick(replicated)
  }

  applied(command: Command, entry: Entry): void {
    this.#commands.push(command)
    if (entry.type === 'register') this.#registered.add(entry.member)
    if (entry.type === 'batch' || entry.type === 'receipt') this.#edits.acknowledged(entry)
    if (entry.type === 'receipt') this.#stateChecksum = entry.seal ?? this.#stateChecksum
    this.#facts.wasInvalid ||=
      (entry.type === 'report' ? entry : this.#stateChecksum)?.digest === INVALID
    this.#facts.wasTransferred ||= entry.type === 'transfer'
    this.#facts.membersDisagreed ||=
      entry.type === 'transfer' || (entry.type === 'check' && !!entry.mismatch)
  }

  ran(batch: Batch, caller: Session, outcomes: readonly Outcome[], replicated: Replicated): void {
    const { format, version, sessions } = replicated
    this.#sum = addOutcomes(this.#sum, outcomes)
    for (const name of new Set(batch.calls.map(([each]) => each))) {
      const wasRun =
        format === 1
          ? caller.version === version
          : listLacking(sessions, version, name).length === 0
      const isDefined = this.#release.code.get(version)?.commands.has(name) === true
      if (wasRun && !isDefined) this.#facts.missing ??= name
      if (!wasRun || format === 1) continue
      this.#functions.add(this.#versions.get(version).commands[name])
      this.#edits.ran(name, batch, caller, replicated)
      this.#facts.isOtherEngine ||= caller.release?.engine !== this.#release.engine
    }
  }

  fired(replicated: Replicated): void {
    this.#functions.add(Reflect.get(this.#versions.get(replicated.version), 'onTimer'))
    this.#edits.fired(replicated)
  }

  /** Records calls whose replayed results differ from their original results. */
  differed(calls: readonly Call[]): void {
    this.#facts.differing ??= calls
  }

  /**
   * Compares the replayed state with the last checksum in the log. Earlier checksums are ignored,
   * because hashing the state is expensive. Must be called before this process's `register` entry
   * is applied. Returns whether the log confirms the state.
   */
  reachedEnd(member: NodeId, replicated: Replicated, evidence: Evidence): boolean {
    const { sessions } = replicated
    // Detect a clean shutdown from either the shutdown snapshot or the `absence` log entry. One of
    // the two may be missing, because the snapshot is skipped for an unchanged state and the entry
    // requires a quorum.
    this.#facts.wasClosed =
      (this.#snapshot?.isFinal === true && !this.#registered.has(member)) ||
      sessionOf(sessions, member)?.absence !== undefined
    this.#facts.matchesChecksum = evidence.isVerified || this.#matchesSeal(replicated, evidence)
    return this.#facts.matchesChecksum === true
  }

  *conclude({ wasThawed }: Replicated): Work<Finding | null> {
    const isNondeterministic = this.#facts.differing !== null && (yield* this.#isNondeterministic())
    return classifyReplay({
      ...this.#facts,
      edited: this.#edits.names,
      wasAcknowledged: this.#edits.wasAcknowledged,
      membersDisagreed: this.#facts.membersDisagreed || this.#edits.membersDisagreed,
      wasThawed: wasThawed === true,
      isNondeterministic,
    })
  }

  #matchesSeal(replicated: Replicated, { computeDigest }: Evidence): boolean | null {
    const seal = this.#stateChecksum
    if (seal?.changeIndex !== replicated.changeIndex || seal.digest === INVALID) return null
    // If no user code ran, the state is the snapshot's, whose earlier timers are unknown.
    if (this.#functions.size === 0) return null
    for (const timers of this.#timers.list(replicated))
      if (computeDigest(timers) === seal.digest) return true
    return false
  }

  /**
   * Detects nondeterministic commands by replaying the Raft log a second time and comparing the
   * results. Also searches the command source for `Date`, because both replays would see the same
   * date.
   */
  *#isNondeterministic(): Work<boolean> {
    if ([...this.#functions].some((each) => READS_CLOCK.test(String(each)))) return true
    let sum = 0
    const interpreter = new Interpreter(this.#versions, {
      ran: (_batch, _caller, outcomes) => (sum = addOutcomes(sum, outcomes)),
      fired() {},
      notMigrated() {},
    })
    if (this.#snapshot !== null) yield* interpreter.restore(this.#snapshot.chunks)
    for (const { data, index } of this.#commands) {
      const entry = (yield* decodeInSlices([data])) as Entry
      yield* interpreter.apply(entry, index)
      yield
    }
    return sum !== this.#sum
  }
}

function addOutcomes(sum: number, outcomes: readonly Outcome[]): number {
  return (sum * 31 + checksumOutcomes(outcomes)) % 2 ** 32
}
