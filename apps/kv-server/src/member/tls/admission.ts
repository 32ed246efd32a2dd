/** Certificate authorization: name allowlists, and SAN verification against the source address. */
import type { X509Certificate } from 'node:crypto'
import { reverse } from 'node:dns/promises'
import { isIP } from 'node:net'
import { findCommonName } from '@coracle/grpc-server/internal'
import { lookUpHost } from '@coracle/raft-core/internal/node'
import type { TlsConfig } from '../config/tls.ts'

/** DNS lookups. */
export interface Resolver {
  /** Performs a forward lookup. */
  readonly lookUpAddresses: (name: string) => Promise<readonly string[]>
  /** Performs a reverse lookup. */
  readonly lookUpNames: (address: string) => Promise<readonly string[]>
}

export const systemResolver: Resolver = {
  lookUpAddresses: async (name) => (await lookUpHost(name)).map(({ address }) => address),
  lookUpNames: (address) => reverse(address),
}

/**
 * Checks a certificate against the common name and host name allowlists. Returns the rejection
 * reason, or null.
 */
export function checkAllowedNames(
  certificate: X509Certificate,
  {
    allowedCommonNames,
    allowedHostnames,
  }: Pick<TlsConfig, 'allowedCommonNames' | 'allowedHostnames'>,
): string | null {
  if (allowedCommonNames.length > 0) {
    const name = findCommonName(certificate.toLegacyObject()) ?? ''
    if (!allowedCommonNames.includes(name))
      return `the certificate's common name ${JSON.stringify(name)} is not allowed`
  }
  if (allowedHostnames.length > 0 && !allowedHostnames.some((host) => isFor(certificate, host)))
    return `the certificate is not valid for ${allowedHostnames.join(' or ')}`
  return null
}

/**
 * Checks that a connection's source address matches one of the certificate's SANs. DNS names are
 * checked with a forward lookup, and wildcard names with a reverse lookup. Returns an error
 * message, or null if the address matches or the certificate has no SANs.
 */
export async function checkSourceAddress(
  certificate: X509Certificate,
  address: string,
  resolver: Resolver,
): Promise<string | null> {
  const { names, hasAddresses } = parseAltNames(certificate)
  const from = address.replace(/^::ffff:(?=\d+\.)/, '')
  if (names.length === 0 && !hasAddresses) return null
  if (hasAddresses && certificate.checkIP(from) !== undefined) return null
  // The first match decides, because the lookup of another member's name may hang.
  if (await isAnyTrue(names.map((name) => resolvesTo(name, from, resolver)))) return null
  return `the certificate is not valid for ${from} but for ${certificate.subjectAltName}; behind a proxy, set --peer-skip-client-san-verification`
}

function isAnyTrue(checks: readonly Promise<boolean>[]): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const settled = checks.map(async (check) => (await check) && resolve(true))
    Promise.all(settled).then(() => resolve(false), reject)
  })
}

async function resolvesTo(name: string, address: string, resolver: Resolver): Promise<boolean> {
  try {
    if (!name.startsWith('*.')) return (await resolver.lookUpAddresses(name)).includes(address)
    const names = await resolver.lookUpNames(address)
    return names.some((each) => each.slice(each.indexOf('.')) === name.slice(1))
  } catch {
    return false
  }
}

function isFor(certificate: X509Certificate, host: string): boolean {
  if (isIP(host) !== 0) return certificate.checkIP(host) !== undefined
  return certificate.checkHost(host, { subject: 'never' }) !== undefined
}

function parseAltNames({ subjectAltName = '' }: X509Certificate): {
  readonly names: readonly string[]
  readonly hasAddresses: boolean
} {
  const parts = (subjectAltName ?? '').split(', ')
  return {
    names: parts.filter((part) => part.startsWith('DNS:')).map((part) => part.slice(4)),
    hasAddresses: parts.some((part) => part.startsWith('IP Address:')),
  }
}
