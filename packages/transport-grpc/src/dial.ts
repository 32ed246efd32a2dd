/** Opens gRPC channels to peers. */
import { formatAddress, outboundTls, placeToCall } from '@coracle/raft-core/transport'
import { type ChannelOptions, Client, credentials, type ChannelCredentials } from '@grpc/grpc-js'
import { isIP } from 'node:net'
import { createSecureContext } from 'node:tls'
import type { Resolved, TlsMaterial } from './options.ts'

/**
 * Placeholder SNI name for peers addressed by IP. grpc-js always sends SNI, which must not be an IP
 * address (RFC 6066, section 3). The certificate is still verified against the real address.
 */
const NO_SERVER_NAME = 'address.invalid'

/**
 * Matches a connection that closed before any response. grpc-js reports this only in the error
 * message.
 */
const HANG_UP = /Last error: (Failed to connect|.*\b(ECONNRESET|EPIPE)\b)/
/**
 * A stricter pattern for TLS, because a close after the handshake may mean that the peer rejected
 * the certificate.
 */
const HANG_UP_BEFORE_TLS = /disconnected before secure TLS|\bconnect ECONNRESET\b/

/** Whether the call failed because the peer closed the connection without sending any data. */
export function isHangUp(options: Resolved, address: string, why: string): boolean {
  return (placeToCall(address, options).secure ? HANG_UP_BEFORE_TLS : HANG_UP).test(why)
}

/** Creates a client with a dedicated connection. Throws if the address is invalid. */
export function openClient(
  options: Resolved,
  address: string,
  { isBulk }: { readonly isBulk: boolean },
): Client {
  const channel = { ...channelOptions(options), ...(isBulk ? {} : pingOptions(options)) }
  const place = placeToCall(address, options)
  const target =
    'path' in place ? `unix:${place.path}` : `dns:${formatAddress(place.host, place.port)}`
  const tls = place.secure ? options.tls : null
  if (tls === null) return new Client(target, credentials.createInsecure(), channel)
  const name = outboundTls(tls).servername || ('path' in place ? 'localhost' : place.host)
  return new Client(target, createCredentials(tls, name), {
    ...channel,
    'grpc.ssl_target_name_override': isIP(name) === 0 ? name : NO_SERVER_NAME,
  })
}

/** Channel options shared by clients and servers. */
export function sharedOptions(options: Resolved): ChannelOptions {
  return {
    'grpc.max_receive_message_length': options.maxMessageBytes,
    'grpc.max_send_message_length': options.maxMessageBytes,
    'grpc.enable_channelz': 0,
  }
}

/** HTTP/2 keepalive ping options. Bulk calls use keepalive.ts instead. */
function pingOptions({ keepaliveMs }: Resolved): ChannelOptions {
  return {
    'grpc.keepalive_time_ms': keepaliveMs,
    'grpc.keepalive_timeout_ms': keepaliveMs * 3,
    'grpc.keepalive_permit_without_calls': 1,
  }
}

function channelOptions(options: Resolved): ChannelOptions {
  return {
    ...sharedOptions(options),
    'grpc.initial_reconnect_backoff_ms': options.minReconnectMs,
    'grpc.max_reconnect_backoff_ms': options.maxReconnectMs,
    // Disable connection sharing (snapshots need their own connection), retry buffering, and HTTP
    // proxies from the environment.
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_retries': 0,
    'grpc.enable_http_proxy': 0,
    'grpc.service_config_disable_resolution': 1,
  }
}

function createCredentials(tls: TlsMaterial, expectedName: string): ChannelCredentials {
  const outbound = outboundTls(tls)
  const { checkServerIdentity: check, rejectUnauthorized } = outbound
  return credentials.createFromSecureContext(createSecureContext(outbound), {
    checkServerIdentity: (_, certificate) => check(expectedName, certificate),
    rejectUnauthorized,
  })
}
