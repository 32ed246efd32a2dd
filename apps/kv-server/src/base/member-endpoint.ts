import type { EtcdClientOptions } from '@coracle/etcd-client'

/**
 * Returns the client options for one member's URL. A cluster that is reached over TLS can also
 * advertise plaintext URLs, which must not receive a password or token. With such credentials, the
 * client therefore attempts TLS there too.
 */
export function withEndpoint(options: EtcdClientOptions, url: string): EtcdClientOptions {
  if (options.tls === undefined || !url.startsWith('http://')) return { ...options, endpoints: url }
  return options.user === undefined && options.metadata?.['token'] === undefined
    ? { ...options, endpoints: url, tls: undefined }
    : { ...options, endpoints: url.replace('http', 'https') }
}
