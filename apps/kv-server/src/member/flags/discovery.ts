/**
 * Flags for etcd's v3 discovery service, a separate cluster that the initial members register with.
 */
import { duration, type FlagsFor, list, onOff, text } from './kinds.ts'

/** Paths are empty if not set. Times are in milliseconds. */
export interface DiscoverySettings {
  /** Empty if the discovery service is not used. */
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
  'discovery-token': text('token', '', 'token of the new cluster at the discovery service'),
  'discovery-endpoints': list('urls', 'endpoints of the discovery service'),
  'discovery-dial-timeout': duration('2s', 'connect timeout of the discovery service'),
  'discovery-request-timeout': duration('5s', 'request timeout of the discovery service'),
  'discovery-keepalive-time': duration('2s', 'keepalive interval (at least 10s is used)'),
  'discovery-keepalive-timeout': duration('6s', 'keepalive timeout'),
  'discovery-insecure-transport': onOff(true, 'disable TLS for endpoints without a scheme'),
  'discovery-insecure-skip-tls-verify': onOff(
    false,
    'skip certificate verification: for tests only',
  ),
  'discovery-cert': text('path', '', 'client certificate for the discovery service'),
  'discovery-key': text('path', '', 'private key of the client certificate'),
  'discovery-cacert': text('path', '', 'CA certificates that verify the discovery service'),
  'discovery-user': text('name', '', 'user name at the discovery service'),
  'discovery-password': text('password', '', 'password of that user'),
}
