/**
 * Network helpers for the other Coracle packages. They can change in any minor release. Their
 * declarations use Node's types, so in `./internal` they would force those types on the users of
 * packages that also run in browsers.
 *
 * @internal
 * @packageDocumentation
 */
export { formatPlace } from './address.ts'
export { isBulkMessage } from './bulk.ts'
export { explainTlsError, guardHttpHandler } from './callbacks.ts'
export type { Caller, CallerHandlers } from './caller-verifier.ts'
export { CertificateExpiry } from './certificate-expiry.ts'
export { type CertificateUsage, findUnusableCertificates } from './certificate-usage.ts'
export { handshakeError, tlsFailure } from './connection-warnings.ts'
export { describeFailedLookup } from './duplicate-probe.ts'
export { isLoopback } from './exposure.ts'
export { findCallerMismatch, findPeerMismatch } from './handshake-identity.ts'
export { withServerName } from './host-identity.ts'
export { lookUpHost } from './host-lookups.ts'
export { NETWORK_OPTIONS, resolveNumbers } from './options.ts'
export { applyPartialChains } from './partial-chains.ts'
export {
  type InboundObservers,
  peerTransport,
  type SnapshotTransfer,
  type WireInbound,
} from './peer-transport.ts'
export { listenError, placeToCall } from './places.ts'
export { peerSocketOptions } from './socket-options.ts'
export { copyTlsOptions, type NodeTlsOption, warnUnknownTlsOptions } from './tls-option-names.ts'
export {
  authorizeCaller,
  checkCallerIdentity,
  inboundTls,
  mergeTls,
  outboundTls,
  type PeerTlsOption,
  withoutResumption,
} from './tls-options.ts'
