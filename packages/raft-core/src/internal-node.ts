/**
 * Exports for the other Coracle packages that need Node. They can change in any minor release. In
 * `./internal`, their declarations would force Node's types on the users of packages that also run
 * in browsers.
 *
 * @internal
 * @packageDocumentation
 */
export { directoryBytes, fsyncDirectory, fsyncPath, volumeFreeBytes } from './storage/directory.ts'
export { formatPlace } from './transport/address.ts'
export { isBulkMessage } from './transport/bulk.ts'
export { explainTlsError, guardHttpHandler } from './transport/callbacks.ts'
export type { Caller, CallerHandlers } from './transport/caller-verifier.ts'
export { CertificateExpiry } from './transport/certificate-expiry.ts'
export { type CertificateUsage, findUnusableCertificates } from './transport/certificate-usage.ts'
export { handshakeError, tlsFailure } from './transport/connection-warnings.ts'
export { describeFailedLookup } from './transport/duplicate-probe.ts'
export { isLoopback } from './transport/exposure.ts'
export { findCallerMismatch, findPeerMismatch } from './transport/handshake-identity.ts'
export { withServerName } from './transport/host-identity.ts'
export { lookUpHost } from './transport/host-lookups.ts'
export { NETWORK_OPTIONS, resolveNumbers } from './transport/options.ts'
export { applyPartialChains } from './transport/partial-chains.ts'
export {
  type InboundObservers,
  peerTransport,
  type SnapshotTransfer,
  type WireInbound,
} from './transport/peer-transport.ts'
export { listenError, placeToCall } from './transport/places.ts'
export { peerSocketOptions } from './transport/socket-options.ts'
export {
  copyTlsOptions,
  type NodeTlsOption,
  checkTlsOptionNames,
} from './transport/tls-option-names.ts'
export {
  authorizeCaller,
  checkCallerIdentity,
  inboundTls,
  mergeTls,
  outboundTls,
  type PeerTlsOption,
  withoutResumption,
} from './transport/tls-options.ts'
