import type { OnWarning } from '@coracle/raft-core'
import type { WarningCode } from '@coracle/raft-core/checks'
import type { Log } from '@coracle/raft-core/log'

/** The member reports these problems itself, in terms of `founders` and `join`, or resolves them. */
const HANDLED: ReadonlySet<unknown> = new Set<WarningCode>([
  'ADDRESS_TAKEN',
  'BOOTSTRAP_BLOCKED',
  'INITIAL_VOTERS_REPLACED',
  'MEMBERSHIP_MISTAKE',
  'MEMBERSHIP_OPTION',
  'NODE_STOPPED',
  'OTHER_CLUSTER',
])

/** The event types that were released before warnings had codes. */
const EVENT_TYPES: ReadonlyMap<unknown, string> = new Map<WarningCode, string>([
  ['SNAPSHOT_FAILED', 'snapshot-failed'],
  ['STATE_MACHINE_MISTAKE', 'mistake'],
  ['UNKNOWN_OPTION', 'mistake'],
])

/** Forwards the warnings of a member's node, transport and state machine to its log. */
export class Warnings {
  /** Set once the state machine has found corrupt data. */
  corruption: string | null = null
  readonly #log: Log

  constructor(log: Log) {
    this.#log = log
  }

  readonly forward: OnWarning = (message, code) => {
    if (code === ('STATE_CORRUPTED' satisfies WarningCode)) this.corruption = message
    if (HANDLED.has(code)) return
    const type = EVENT_TYPES.get(code) ?? 'warning'
    this.#log({ level: 'warn', type, message, fields: { code: code ?? null } })
  }
}
