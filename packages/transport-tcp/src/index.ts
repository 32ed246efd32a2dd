/** A TCP transport with checksummed frames, automatic reconnection and optional TLS. */

// Creating a transport
export { tcpTransport } from './transport.ts'
export type { TcpTransportOptions, TlsMaterial } from './options.ts'
export type { TcpTransport } from './transport.ts'
export type { TcpEvent } from './options.ts'

// Parsing addresses
export { parseAddress } from '@coracle/raft-core/transport'
export type { Address, Place, Listening } from '@coracle/raft-core/transport'
