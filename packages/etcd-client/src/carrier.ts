/**
 * Support for custom transports, such as an in-process server, and utilities shared with dependent
 * packages.
 *
 * @internal
 * @packageDocumentation
 */
export { checkType, copyOptions, omitUndefined } from './arguments.ts'
export { AbortScope, interruptible, onAbort, unlessAborted, whenAborted } from './call/abort.ts'
export { captureContext, detached, type InContext } from './call/async-context.ts'
export {
  type Carrier,
  type Connection,
  type Metadata,
  NotSentError,
  type PendingCall,
  type Stream,
} from './call/carrier.ts'
export { Clock, ENVIRONMENT } from './call/clock.ts'
export { isClientShutdown } from './call/client-error.ts'
export { hasCode, hasMessage, isFull, isOutage } from './call/error-kinds.ts'
export {
  findLocalMember,
  type LocalMember,
  type TextPair,
  type TextRange,
} from './call/local-member.ts'
export type { Method } from './call/methods.ts'
export { CLIENT_OPTIONS, MISTAKEN_OPTIONS, type TracedOptions } from './call/options.ts'
export { verdictOf } from './call/retry-policy.ts'
export { type CarriedClientOptions, clientOver } from './client.ts'
export type { Environment } from './call/environment.ts'
export { emitWarning, type WarningCode, warnOfError } from './warnings.ts'
