/** Rules that decide whether the state can be trusted after log replay. */
import type { Call } from '../state/entries.ts'
import { formatCalls } from './receipts.ts'

export interface ReplayFacts {
  /** The name of a replayed command that the current application code does not define. */
  readonly missing: string | null
  /** Command calls whose replayed results differ from their original results. */
  readonly differing: readonly Call[] | null
  /** Replayed commands (or `onTimer`) whose source code changed since they first ran. */
  readonly edited: Set<string>
  /** Whether a call to a changed command was acknowledged to the client before the restart. */
  readonly wasAcknowledged: boolean
  /** Whether this member's previous process shut down cleanly with `close`. */
  readonly wasClosed: boolean
  /**
   * Whether the members already had different code or different states before the restart. In that
   * case, a mismatch during replay is expected.
   */
  readonly membersDisagreed: boolean
  readonly wasTransferred: boolean
  /** Whether an unencodable value in the state prevented the shutdown snapshot. */
  readonly wasInvalid: boolean
  readonly wasThawed: boolean
  readonly isOtherEngine: boolean
  /**
   * Whether the replayed commands appear nondeterministic: they read the system clock, or two
   * replays gave different results.
   */
  readonly isNondeterministic: boolean
  /**
   * Whether the replayed state matches a fingerprint or the checksum in the Raft log, or null if
   * there is no up-to-date checksum.
   */
  readonly matchesChecksum: boolean | null
}

/** The reason a replayed state may have diverged. */
export interface Finding {
  readonly doubt: 'unverified' | 'contradicted'
  readonly why: string
  /** Set if the log contains a command that the current application code does not define. */
  readonly isMissing?: true
}

/** The first matching rule wins. */
const RULES: readonly ((facts: ReplayFacts) => Finding | null)[] = [
  lacksCommand,
  cannotRepeatOutcome,
  givesOtherOutcome,
  runsEditedCode,
  followsDivergence,
  givesOtherState,
]

/**
 * Returns the reason that the replayed state may have diverged, or null if no problem was found.
 */
export function classifyReplay(facts: ReplayFacts): Finding | null {
  for (const rule of RULES) {
    const finding = rule(facts)
    if (finding !== null) return finding
  }
  return null
}

function lacksCommand({ missing }: ReplayFacts): Finding | null {
  if (missing === null) return null
  const why = `the log contains calls to ${missing}, which this code does not define`
  return { doubt: 'contradicted', why, isMissing: true }
}

/**
 * Detects a replay mismatch in unchanged code, such as a command that calls `Math.random()`.
 * Startup is allowed, because rolling back the code would not help.
 */
function cannotRepeatOutcome(facts: ReplayFacts): Finding | null {
  const { differing, edited, isOtherEngine, wasThawed, isNondeterministic } = facts
  if (differing === null || edited.size > 0) return null
  if (!isOtherEngine && !wasThawed && !isNondeterministic) return null
  const cause = isOtherEngine ? 'the version of Node has changed' : 'it is not deterministic'
  return { doubt: 'unverified', why: `${describeDiffering(differing)}: ${cause}` }
}

function givesOtherOutcome({ differing, membersDisagreed }: ReplayFacts): Finding | null {
  if (differing === null) return null
  return {
    doubt: membersDisagreed ? 'unverified' : 'contradicted',
    why: describeDiffering(differing),
  }
}

function runsEditedCode(facts: ReplayFacts): Finding | null {
  const { edited, matchesChecksum, wasClosed, wasAcknowledged, wasInvalid, membersDisagreed } =
    facts
  if (edited.size === 0 || matchesChecksum === true) return null
  const state = matchesChecksum === null ? 'may produce a different' : 'produces a different'
  const why = `${[...edited].join(', ')} has changed, and replaying it ${state} state`
  // After a clean shutdown, unacknowledged calls can safely be replayed with the new code, because
  // no client saw their results. Acknowledged calls are covered by the submitting member's shutdown
  // snapshot, unless that member crashed.
  const isLeftOver = wasClosed && !wasAcknowledged
  return {
    doubt: isLeftOver || wasInvalid || membersDisagreed ? 'unverified' : 'contradicted',
    why,
  }
}

function followsDivergence({ wasTransferred }: ReplayFacts): Finding | null {
  if (!wasTransferred) return null
  return { doubt: 'unverified', why: 'replicas diverged before this restart' }
}

/**
 * Detects a state checksum mismatch after log replay. Startup is allowed, because such a mismatch
 * is often harmless.
 */
function givesOtherState({ matchesChecksum }: ReplayFacts): Finding | null {
  if (matchesChecksum !== false) return null
  const why =
    'replay produced the same results but a different state: a command is not ' +
    'deterministic, or calls a function that has changed'
  return { doubt: 'unverified', why }
}

function describeDiffering(calls: readonly Call[]): string {
  return `replaying ${formatCalls(calls)} produced a different outcome than the original call`
}
