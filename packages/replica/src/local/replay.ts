import type { Command, LogIndex, NodeId } from '@coracle/raft-core'
import { decodeInSlices } from '../codec/decode.ts'
import type { Work } from '../codec/work.ts'
import type { Versions } from '../machine.ts'
import { INVALID } from '../state/comparison.ts'
import type { Batch, Call, Entry, ChecksumEntry, Release, StateChecksum } from '../state/entries.ts'
import { Interpreter, type Replicated } from '../state/interpreter.ts'
import { type Outcome, checksumOutcomes } from '../state/outcome.ts'
import { listLacking, listPresent, type Session, sessionOf } from '../state/sessions.ts'
import { type ReplayFacts, type Finding, classifyReplay } from './replay-rules.ts'

/**
 * Matches source code that reads the system clock. Also matches `new Date` without parentheses,
 * which minifiers produce.
 */
const READS_CLOCK = /\bDate\.now\b|\bDate\(\)|\bnew Date\b(?!\()/

/** Information collected during log replay to detect divergence. */
type CollectedFacts = {
  -readonly [
    Name in Exclude<keyof ReplayFacts, 'wasThawed' | 'isNondeterministic'>
  ]: ReplayFacts[Name]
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
    edited: new Set(),
    wasAcknowledged: false,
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
  /** IDs of the replayed batches that contain a changed command. */
  readonly #editedBatches = new Set<string>()
  #stateChecksum: StateChecksum | null = null
  readonly #registered = new Set<NodeId>()

  constructor(versions: Versions, release: Release, snapshot: Origin | null) {
    this.#versions = versions
    this.#release = release
    this.#snapshot = snapshot
  }

  /** Whether replay has shown no sign of divergence so far. */
  get isConsistent(): boolean {
    const { edited, missing, differing, wasTransferred } = this.#facts
    return edited.size === 0 && missing === null && differing === null && !wasTransferred
  }

  applied(command: Command, entry: Entry): void {
    this.#commands.push(command)
    if (entry.type === 'register') this.#registered.add(entry.member)
    if (entry.type === 'batch' || entry.type === 'receipt') this.#recordChecksums(entry)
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
      const findSource = (release: Release | undefined): string | undefined =>
        release?.code.get(version)?.commands.get(name)
      const wasRun =
        format === 1
          ? caller.version === version
          : listLacking(sessions, version, name).length === 0
      if (wasRun && findSource(this.#release) === undefined) this.#facts.missing ??= name
      if (!wasRun || format === 1) continue
      this.#functions.add(this.#versions.get(version).commands[name])
      const source = findSource(caller.release)
      if (source !== findSource(this.#release)) {
        this.#facts.edited.add(name)
        this.#editedBatches.add(formatBatchId(batch.session, batch.sequence))
      }
      for (const { release } of listPresent(sessions))
        this.#facts.membersDisagreed ||= findSource(release) !== source
      this.#facts.isOtherEngine ||= caller.release?.engine !== this.#release.engine
    }
  }

  fired({ format, version, sessions }: Replicated): void {
    this.#functions.add(Reflect.get(this.#versions.get(version), 'onTimer'))
    const own = this.#release.code.get(version)?.onTimer
    const known = listPresent(sessions).map(({ release }) => release?.code.get(version)?.onTimer)
    if (format === 1 || known.includes(own)) return
    this.#facts.edited.add('onTimer')
    this.#facts.membersDisagreed ||= new Set(known).size > 1
  }

  /** Records calls whose replayed results differ from their original results. */
  differed(calls: readonly Call[]): void {
    this.#facts.differing ??= calls
  }

  /**
   * Compares the replayed state with the last checksum in the log. Earlier checksums are ignored,
   * because hashing the state is expensive. Must be called before this process's `register` entry
   * is applied.
   */
  reachedEnd(member: NodeId, replicated: Replicated, computeDigest: () => string | null): void {
    const { changeIndex, sessions } = replicated
    // Detect a clean shutdown from either the shutdown snapshot or the `absence` log entry. One of
    // the two may be missing, because the snapshot is skipped for an unchanged state and the entry
    // requires a quorum.
    this.#facts.wasClosed =
      (this.#snapshot?.isFinal === true && !this.#registered.has(member)) ||
      sessionOf(sessions, member)?.absence !== undefined
    const seal = this.#stateChecksum
    const isCurrent = seal?.changeIndex === changeIndex && seal.digest !== INVALID
    this.#facts.matchesChecksum = isCurrent ? computeDigest() === seal.digest : null
  }

  *conclude({ wasThawed }: Replicated): Work<Finding | null> {
    const isNondeterministic = this.#facts.differing !== null && (yield* this.#isNondeterministic())
    return classifyReplay({ ...this.#facts, wasThawed: wasThawed === true, isNondeterministic })
  }

  #recordChecksums({ session, receipts = [] }: Batch | ChecksumEntry): void {
    for (let at = 0; at < receipts.length; at += 2)
      this.#facts.wasAcknowledged ||= this.#editedBatches.has(
        formatBatchId(session, receipts[at] as number),
      )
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

function formatBatchId(session: LogIndex, sequence: number): string {
  return `${session}/${sequence}`
}

function addOutcomes(sum: number, outcomes: readonly Outcome[]): number {
  return (sum * 31 + checksumOutcomes(outcomes)) % 2 ** 32
}
