/**
 * Flags for etcd's v3 discovery service, a separate cluster that the initial members register with.
 */
import { duration, type FlagsFor, list, onOff, text } from './kinds.ts'

/** The parsed discovery flags. Unset paths are empty strings, and durations are in milliseconds. */
export interface DiscoverySettings {
  /** The discovery token. Empty if the discovery service is not used. */
  readonly 'discovery-token': string
  readonly 'discovery-endpoints': readonly string[]
  readonly 'discovery-dial-timeout': number
  readonly 'discovery-request-timeout': number
  readonly 'discovery-keepalive-time': number
  readonly 'discovery-keepalive-timeout': number
  readonly 'discovery-insecure-transport': boolean
  readonly 'discovery-insecure-skip-tls-verify': boolean
  readonly 'discovery-cert': string
  readonly 'discovery-key': string
  readonly 'discovery-cacert': string
  readonly 'discovery-user': string
  readonly 'discovery-password': string
}

export const DISCOVERY_FLAGS: FlagsFor<DiscoverySettings> = {
  'discovery-token': text('token', '', 'discovery token that identifies the new cluster'),
  'discovery-endpoints': list('urls', 'discovery service endpoints'),
  'discovery-dial-timeout': duration('2s', 'timeout for connecting to the discovery service'),
  'discovery-request-timeout': duration('5s', 'timeout for discovery requests'),
  'discovery-keepalive-time': duration(
    '2s',
    'keepalive interval; values below 10s are raised to 10s',
  ),
  'discovery-keepalive-timeout': duration('6s', 'keepalive timeout'),
  'discovery-insecure-transport': onOff(true, 'disable TLS for endpoints without a scheme'),
  'discovery-insecure-skip-tls-verify': onOff(
    false,
    'skip certificate verification (for testing only)',
  ),
  'discovery-cert': text('path', '', 'client certificate for the discovery service'),
  'discovery-key': text('path', '', 'private key for --discovery-cert'),
  'discovery-cacert': text('path', '', 'CA bundle for verifying the discovery service'),
  'discovery-user': text('name', '', 'user name for the discovery service'),
  'discovery-password': text('password', '', 'password for --discovery-user'),
}
