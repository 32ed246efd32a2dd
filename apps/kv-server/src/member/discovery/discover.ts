/**
 * Resolves the initial cluster on first start, using DNS or the discovery service if configured.
 */
import { UsageError } from '../../base/arguments/usage.ts'
import type { Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import type { ServerConfig } from '../config/config.ts'
import type { DiscoveryService } from '../config/discovery.ts'
import {
  type InitialCluster,
  resolveInitialCluster,
  type InitialMember,
} from '../config/initial-cluster.ts'
import { areSameAddress, type Dns } from './dns.ts'
import { discoverBySrv } from './srv.ts'

export interface DiscoveryOptions {
  readonly dns: Dns
  readonly log: Log
  readonly signal: AbortSignal
}

/**
 * Determines the initial cluster members. Rejects with an {@link OperatorError} if discovery fails,
 * or with the signal's reason if aborted.
 */
export async function discoverInitialCluster(
  config: ServerConfig,
  { dns, log, signal }: DiscoveryOptions,
): Promise<ServerConfig> {
  const { srvDomain, discovery } = config
  if (discovery !== null) {
    const { discoverByRegistry } = await import('./registry.ts')
    const entries = await discoverByRegistry(discovery, config.member, { log, signal })
    return { ...config, ...parseRegistrations(discovery, config.member, entries) }
  }
  if (srvDomain !== null) {
    const entries = await discoverBySrv(srvDomain, config.member, dns)
    const items = entries.flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`))
    log.info({ domain: srvDomain.domain, members: items }, 'found members by DNS')
    const [itself] = entries
    const beginning = resolveInitialCluster({
      name: config.name,
      'initial-cluster': items.join(','),
      'initial-cluster-token': config.clusterToken,
      'initial-advertise-peer-urls': itself?.peerUrls.join(',') ?? '',
    })
    return { ...config, ...beginning }
  }
  await checkAdvertised(config, dns)
  return config
}

/**
 * Builds the initial cluster from the entries in the discovery service. Throws if an entry is
 * invalid or duplicated, because members could otherwise disagree about the membership.
 */
function parseRegistrations(
  { token }: DiscoveryService,
  { name, peerUrls }: InitialMember,
  entries: readonly string[],
): InitialCluster {
  const text = entries.join(',')
  const failed = (why: string, cause?: unknown): OperatorError =>
    new OperatorError(`failed to join discovery cluster (discovery: ${why}): members are ${text}`, {
      cause,
    })
  const names = new Set(entries.map((entry) => entry.slice(0, entry.indexOf('='))))
  // Reject duplicate names. etcd merges them into one member, which silently creates a smaller
  // cluster.
  if (names.size < entries.length) throw failed('duplicate member name')
  try {
    return resolveInitialCluster({
      name,
      'initial-cluster': text,
      'initial-cluster-token': token,
      'initial-advertise-peer-urls': peerUrls.join(','),
    })
  } catch (error) {
    if (error instanceof UsageError) throw failed('invalid peer URL', error)
    throw error
  }
}

/**
 * Compares `--initial-cluster` and `--initial-advertise-peer-urls` by resolved address, because
 * they may mix host names and IP addresses.
 */
async function checkAdvertised(
  { member, advertisePeerUrls }: Pick<ServerConfig, 'member' | 'advertisePeerUrls'>,
  dns: Dns,
): Promise<void> {
  const isAmong = async (url: string, others: readonly string[]): Promise<boolean> => {
    const answers = await Promise.all(others.map((other) => areSameAddress(url, other, dns)))
    return answers.includes(true)
  }
  for (const [url, others] of [
    ...member.peerUrls.map((each) => [each, advertisePeerUrls] as const),
    ...advertisePeerUrls.map((each) => [each, member.peerUrls] as const),
  ])
    if (!(await isAmong(url, others)))
      throw new OperatorError(
        `--initial-cluster has ${member.peerUrls.map((each) => `${member.name}=${each}`).join(',')}, and --initial-advertise-peer-urls=${advertisePeerUrls.join(',')}: ${url} does not resolve to an address of the other flag`,
      )
}
