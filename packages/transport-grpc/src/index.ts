/** Transport over gRPC: long-lived streams to each peer. */

// Creating a transport
export { grpcTransport } from './transport.ts'
export type { GrpcTransportOptions, TlsMaterial } from './options.ts'
export type { GrpcTransport } from './transport.ts'
export type { GrpcEvent } from './options.ts'

// Parsing addresses
export { parseAddress } from '@coracle/raft-core/transport'
export type { Address, Place, Listening } from '@coracle/raft-core/transport'
