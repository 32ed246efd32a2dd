/** DNS lookups for discovery, and URL comparison by resolved address. */
import { Resolver } from 'node:dns/promises'
import { lookUpHost } from '@coracle/raft-core/internal/node'

/** An SRV record target (RFC 2782). */
export interface Service {
  /** A host name without the trailing dot. */
  readonly host: string
  readonly port: number
}

export interface Dns {
  /**
   * Looks up SRV records. Returns an empty array if there are none, and rejects if the query fails.
   */
  readonly lookUpServices: (name: string) => Promise<readonly Service[]>
  /** Resolves a host name to its IP addresses. Rejects if there are none. */
  readonly lookUpAddresses: (host: string) => Promise<readonly string[]>
}

/** Error codes that indicate an empty result rather than a failed query. */
const NO_RECORDS: ReadonlySet<unknown> = new Set(['ENOTFOUND', 'ENODATA'])

/**
 * Creates the default DNS client. It looks up SRV records with `resolver`, and resolves host names
 * through the operating system so that `/etc/hosts` is respected.
 */
export function systemDns(resolver: Pick<Resolver, 'resolveSrv'> = new Resolver()): Dns {
  return {
    async lookUpServices(name) {
      try {
        const records = await resolver.resolveSrv(name)
        return records.map(({ name: target, port }) => ({ host: target.replace(/\.$/, ''), port }))
      } catch (error) {
        if (error instanceof Error && 'code' in error && NO_RECORDS.has(error.code)) return []
        throw error
      }
    },
    lookUpAddresses: async (host) => (await lookUpHost(host)).map(({ address }) => address),
  }
}

/**
 * Whether two normalized URLs resolve to the same address. Unresolvable names are compared as
 * strings.
 */
export async function areSameAddress(one: string, other: string, dns: Dns): Promise<boolean> {
  if (one === other) return true
  const [a, b] = [parseUrl(one), parseUrl(other)]
  if (a === null || b === null || a.scheme !== b.scheme || a.port !== b.port) return false
  if (a.host.toLowerCase() === b.host.toLowerCase()) return true
  const [of, theirs] = await Promise.all([a, b].map(({ host }) => addressesIfAny(host, dns)))
  return of?.some((address) => theirs?.includes(address)) === true
}

async function addressesIfAny(host: string, dns: Dns): Promise<readonly string[]> {
  try {
    return await dns.lookUpAddresses(host)
  } catch {
    return []
  }
}

interface Parts {
  readonly scheme: string
  readonly host: string
  readonly port: string
}

/** Splits an HTTP or HTTPS URL into its components. Returns null for a Unix socket URL. */
function parseUrl(url: string): Parts | null {
  const [, scheme, ipv6, name, port] =
    /^(https?):\/\/(?:\[([^\]]+)\]|([^:]+)):(\d+)$/.exec(url) ?? ([] as string[])
  const host = ipv6 ?? name
  if (scheme === undefined || host === undefined || port === undefined) return null
  return { scheme, host, port }
}
