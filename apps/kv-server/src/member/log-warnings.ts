import type { OnWarning } from '@coracle/raft-core'
import type { WarningCode } from '@coracle/raft-core/checks'
import type { Log } from '../base/log/log.ts'

/** The server reports these problems itself, in terms of its flags and commands. */
const HANDLED: ReadonlySet<unknown> = new Set<WarningCode>([
  'ADDRESS_TAKEN',
  'BOOTSTRAP_BLOCKED',
  'CERTIFICATE_EXPIRING',
  'CERTIFICATE_USAGE',
  'FOLLOWER_BEHIND',
  'INITIAL_VOTERS_REPLACED',
  'MEMBERSHIP_OPTION',
  'NODE_STOPPED',
  'OTHER_CLUSTER',
  'STATE_CORRUPTED',
])

/** Forwards the warnings of the node and the transport to the log. */
export function logWarnings(log: Log): OnWarning {
  return (message, code) => {
    if (!HANDLED.has(code)) log.warn({ code }, message)
  }
}
