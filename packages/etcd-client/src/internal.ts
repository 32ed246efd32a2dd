/**
 * Exports for the other Coracle packages. They can change in any minor release.
 *
 * @packageDocumentation
 */
export { brandClass } from '@coracle/etcd-protocol/internal'
export { verifySnapshot } from './admin/maintenance.ts'
export {
  checkNames,
  checkObject,
  checkOptions,
  checkType,
  copyOptions,
  omitUndefined,
} from './arguments.ts'
export { AbortScope, interruptible, onAbort, unlessAborted, whenAborted } from './call/abort.ts'
export { captureContext, detached } from './call/async-context.ts'
export {
  type Carrier,
  type Connection,
  type Metadata,
  NotSentError,
  type PendingCall,
  type Stream,
} from './call/carrier.ts'
export { isClientShutdown } from './call/client-error.ts'
export { Clock, ENVIRONMENT } from './call/clock.ts'
export type { Environment } from './call/environment.ts'
export { hasCode, hasMessage, isFull, isOutage } from './call/error-kinds.ts'
export {
  findLocalMember,
  type LocalMember,
  type TextPair,
  type TextRange,
} from './call/local-member.ts'
export type { Method } from './call/methods.ts'
export { CLIENT_OPTIONS, type TracedOptions } from './call/options.ts'
export { verdictOf } from './call/retry-policy.ts'
export { clientOver } from './client.ts'
export { type Interval, intervalOf } from './kv/keys.ts'
export { checkHostName, trustAuthorities } from './network/trust.ts'
export { emitWarning, warnOfError } from './warnings.ts'
