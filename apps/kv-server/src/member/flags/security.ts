/** TLS flags: certificates, client and peer authentication, and protocol versions. */
import { type FlagsFor, list, onOff, oneOf, text, integer } from './kinds.ts'

/** The parsed TLS flags. Unset paths are empty strings. */
export interface SecuritySettings {
  readonly 'cert-file': string
  readonly 'key-file': string
  readonly 'client-cert-auth': boolean
  readonly 'trusted-ca-file': string
  readonly 'client-crl-file': string
  readonly 'client-cert-allowed-cn': readonly string[]
  readonly 'client-cert-allowed-hostname': readonly string[]
  readonly 'auto-tls': boolean
  readonly 'peer-cert-file': string
  readonly 'peer-key-file': string
  readonly 'peer-client-cert-file': string
  readonly 'peer-client-key-file': string
  readonly 'peer-client-cert-auth': boolean
  readonly 'peer-trusted-ca-file': string
  readonly 'peer-crl-file': string
  readonly 'peer-cert-allowed-cn': readonly string[]
  readonly 'peer-cert-allowed-hostname': readonly string[]
  readonly 'peer-auto-tls': boolean
  readonly 'peer-skip-client-san-verification': boolean
  readonly 'self-signed-cert-validity': number
  readonly 'cipher-suites': readonly string[]
  /** Defaults to TLS 1.2 if empty. */
  readonly 'tls-min-version': TlsVersion | ''
  /** Defaults to TLS 1.3 if empty. */
  readonly 'tls-max-version': TlsVersion | ''
}

export type TlsVersion = 'TLS1.2' | 'TLS1.3'

const VERSIONS = ['', 'TLS1.2', 'TLS1.3'] as const

export const SECURITY_FLAGS: FlagsFor<SecuritySettings> = {
  'cert-file': text('path', '', 'server certificate for client connections'),
  'key-file': text('path', '', 'private key for --cert-file'),
  'client-cert-auth': onOff(
    false,
    'require client certificates, and use the common name as the user name',
  ),
  'trusted-ca-file': text(
    'path',
    '',
    'CA bundle for verifying clients; makes client certificates mandatory',
  ),
  'client-crl-file': text('path', '', 'certificate revocation list for clients'),
  'client-cert-allowed-cn': list('names', 'common names allowed in client certificates'),
  'client-cert-allowed-hostname': list('names', 'SAN host names allowed in client certificates'),
  'auto-tls': onOff(false, 'serve clients with a generated self-signed certificate'),
  'peer-cert-file': text('path', '', 'certificate for incoming and outgoing peer connections'),
  'peer-key-file': text('path', '', 'private key for --peer-cert-file'),
  'peer-client-cert-file': text('path', '', 'separate certificate for outgoing peer connections'),
  'peer-client-key-file': text('path', '', 'private key for --peer-client-cert-file'),
  'peer-client-cert-auth': onOff(false, 'require client certificates from peers'),
  'peer-trusted-ca-file': text('path', '', 'CA bundle for verifying peers'),
  'peer-crl-file': text('path', '', 'certificate revocation list for peers'),
  'peer-cert-allowed-cn': list('names', 'common names allowed in peer certificates'),
  'peer-cert-allowed-hostname': list('names', 'SAN host names allowed in peer certificates'),
  'peer-auto-tls': onOff(false, 'use a generated self-signed certificate for peer traffic'),
  'peer-skip-client-san-verification': onOff(false, 'accept peers whose address is not in the SAN'),
  'self-signed-cert-validity': integer(
    'years',
    1,
    { least: 1, most: 100 },
    'validity period of generated certificates',
  ),
  'cipher-suites': list('suites', 'cipher suites for TLS 1.2'),
  'tls-min-version': oneOf(
    VERSIONS,
    '',
    'minimum version: TLS1.2 (the default) or TLS1.3',
    'version',
  ),
  'tls-max-version': oneOf(
    VERSIONS,
    '',
    'maximum version: TLS1.2 or TLS1.3 (the default)',
    'version',
  ),
}
