/** Discovers the initial members from DNS SRV records (`--discovery-srv`). */
import { OperatorError } from '../../base/operator-error.ts'
import type { SrvDomain } from '../config/discovery.ts'
import { areSameAddress, type Dns, type Service } from './dns.ts'

export interface DiscoveredMember {
  readonly name: string
  readonly peerUrls: readonly string[]
}

/**
 * Builds the initial member list from SRV records. Records that match this member's advertised URLs
 * represent this member. Each remaining record becomes a peer named `host:port`.
 *
 * Unlike in etcd, the result does not depend on the order of the records or on which hosts
 * currently resolve. All members therefore compute the same membership.
 */
export async function discoverBySrv(
  srvDomain: SrvDomain,
  itself: DiscoveredMember,
  dns: Dns,
): Promise<readonly DiscoveredMember[]> {
  const [wanted = ''] = itself.peerUrls.map(parseScheme)
  const urls = deduplicateTargets(
    [
      ...(await lookUpUrls('https', serviceAt('etcd-server-ssl', srvDomain), dns)),
      ...(await lookUpUrls('http', serviceAt('etcd-server', srvDomain), dns)),
    ],
    wanted,
  )
  const names = `${serviceAt('etcd-server-ssl', srvDomain)} or ${serviceAt('etcd-server', srvDomain)}`
  if (urls.length === 0)
    throw new OperatorError(
      `no DNS SRV records of ${names}: add them, or name the members with --initial-cluster`,
    )
  const isOwn = await Promise.all(urls.map((url) => matchesAny(url, itself.peerUrls, dns)))
  const own = urls.filter((_, at) => isOwn[at])
  if (own.length === 0)
    throw new OperatorError(
      `cannot find local etcd member "${itself.name}" in SRV records: of ${urls.join(', ')}, none is at --initial-advertise-peer-urls=${itself.peerUrls.join(',')}`,
    )
  const others = urls.filter((url) => !own.includes(url))
  return [
    { name: itself.name, peerUrls: own },
    ...others.map((url) => ({ name: stripScheme(url), peerUrls: [url] })),
  ]
}

function serviceAt(service: string, { domain, serviceName }: SrvDomain): string {
  const suffix = serviceName === '' ? '' : `-${serviceName}`
  return `_${service}${suffix}._tcp.${domain}`
}

async function lookUpUrls(scheme: string, name: string, dns: Dns): Promise<readonly string[]> {
  try {
    const services = await dns.lookUpServices(name)
    // A target of "." means that the service is unavailable (RFC 2782).
    return services.filter(({ host }) => host !== '').map((service) => urlAt(scheme, service))
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new OperatorError(`error querying DNS SRV records for ${name}: ${why}`, { cause })
  }
}

function urlAt(scheme: string, { host, port }: Service): string {
  return `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}`
}

/**
 * Removes duplicate hosts. If a host has both an HTTP and an HTTPS record, keeps the record with
 * the same scheme as this member's peer URL.
 */
function deduplicateTargets(urls: readonly string[], wanted: string): readonly string[] {
  const chosen = new Map<string, string>()
  for (const url of urls)
    if (!chosen.has(stripScheme(url)) || parseScheme(url) === wanted)
      chosen.set(stripScheme(url), url)
  return [...chosen.values()].toSorted()
}

async function matchesAny(url: string, others: readonly string[], dns: Dns): Promise<boolean> {
  const answers = await Promise.all(others.map((other) => areSameAddress(url, other, dns)))
  return answers.includes(true)
}

function parseScheme(url: string): string {
  return url.slice(0, url.indexOf(':'))
}

function stripScheme(url: string): string {
  return url.slice(url.indexOf('//') + 2)
}
