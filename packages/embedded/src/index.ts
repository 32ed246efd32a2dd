/**
 * A durable, replicated key-value server with the API of etcd, inside the processes of a service.
 *
 * @packageDocumentation
 */
export { recoverEmbedded, restoreEmbedded } from './offline.ts'
export { type Embedded, type EmbeddedOptions, startEmbedded } from './start.ts'
