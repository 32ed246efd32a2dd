/**
 * The client over another carrier than the network, such as a server in the same process.
 *
 * @internal
 * @packageDocumentation
 */
export { onAbort } from './call/abort.ts'
export { captureContext, detached, type InContext } from './call/async-context.ts'
export {
  type Carrier,
  type Connection,
  type Metadata,
  NotSentError,
  type PendingCall,
  type Stream,
} from './call/carrier.ts'
export type { Method } from './call/methods.ts'
export { MISTAKEN_OPTIONS } from './call/options.ts'
export { type CarriedClientOptions, clientOver } from './client.ts'
export type { Environment } from './call/environment.ts'
