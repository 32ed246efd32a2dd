/** Whether a replayed state is the cluster's, as a function of what the replay has shown. */
import type { Call } from '../state/entries.ts'
import { formatCalls } from './receipts.ts'

export interface Facts {
  /** A command that the log has calls of, and this code lacks. */
  readonly missing: string | null
  /** Calls that gave their callers other outcomes than here. */
  readonly differing: readonly Call[] | null
  /** The commands, and `onTimer`, whose source text is not the one that first ran the entry. */
  readonly edited: Set<string>
  /** The log has a receipt for an edited command, so callers rely on what the previous code did. */
  readonly wasAnswered: boolean
  /** The previous process of this member has ended by `close`. */
  readonly wasClosed: boolean
  /** The members differed among themselves, so no code can give all that their callers were told. */
  readonly wasDivided: boolean
  readonly wasTransferred: boolean
  /** The state could not be encoded, so the code that wrote the log cannot leave a snapshot. */
  readonly wasInvalid: boolean
  readonly wasThawed: boolean
  readonly isOtherEngine: boolean
  /** The text of replayed code reads the system's clock, or a second replay has given other outcomes. */
  readonly isErratic: boolean
  /** Whether the replay has ended in the state that was sealed; null if the log has no seal of it. */
  readonly isSealed: boolean | null
}

/** Why a replayed state may not be the one that the cluster had. */
export interface Finding {
  readonly doubt: 'unverified' | 'contradicted'
  readonly why: string
  /** The code lacks a command. */
  readonly isMissing?: true
}

/** The first that applies decides. */
const RULES: readonly ((facts: Facts) => Finding | null)[] = [
  lacksCommand,
  cannotRepeatOutcome,
  givesOtherOutcome,
  runsEditedCode,
  followsDivergence,
  givesOtherState,
]

/** Null if nothing casts doubt on the state. */
export function judgeReplay(facts: Facts): Finding | null {
  for (const rule of RULES) {
    const finding = rule(facts)
    if (finding !== null) return finding
  }
  return null
}

function lacksCommand({ missing }: Facts): Finding | null {
  if (missing === null) return null
  const why = `the log has calls of ${missing}, a command that this code lacks`
  return { doubt: 'contradicted', why, isMissing: true }
}

/** A refusal must have a way out, and no code would give these outcomes again. */
function cannotRepeatOutcome(facts: Facts): Finding | null {
  const { differing, edited, isOtherEngine, wasThawed, isErratic } = facts
  if (differing === null || edited.size > 0) return null
  if (!isOtherEngine && !wasThawed && !isErratic) return null
  const cause = isOtherEngine ? 'the version of Node has changed' : 'it is not deterministic'
  return { doubt: 'unverified', why: `${describeDiffering(differing)}: ${cause}` }
}

function givesOtherOutcome({ differing, wasDivided }: Facts): Finding | null {
  if (differing === null) return null
  return { doubt: wasDivided ? 'unverified' : 'contradicted', why: describeDiffering(differing) }
}

function runsEditedCode(facts: Facts): Finding | null {
  const { edited, isSealed, wasClosed, wasAnswered, wasInvalid, wasDivided } = facts
  if (edited.size === 0 || isSealed === true) return null
  const state = isSealed === null ? 'cannot be shown to give the same' : 'gives another'
  const why = `${[...edited].join(', ')} has changed, and replaying it ${state} state`
  // The last member to close may leave calls in the log that only the next start commits. A call
  // that was answered is in the last snapshot of its own member, unless that one has crashed.
  const isLeftOver = wasClosed && !wasAnswered
  return { doubt: isLeftOver || wasInvalid || wasDivided ? 'unverified' : 'contradicted', why }
}

function followsDivergence({ wasTransferred }: Facts): Finding | null {
  if (!wasTransferred) return null
  return { doubt: 'unverified', why: 'replicas had diverged before this start' }
}

/** The same text has many innocent ways to another state, so no start fails on a digest alone. */
function givesOtherState({ isSealed }: Facts): Finding | null {
  if (isSealed !== false) return null
  const why =
    'the replay gives the same results, but another state than before: a command is not ' +
    'deterministic, or calls a function that has changed'
  return { doubt: 'unverified', why }
}

function describeDiffering(calls: readonly Call[]): string {
  return `replaying ${formatCalls(calls)} gives another outcome than its caller got`
}
