import { warnUnknownCompactionOptions } from '@coracle/kv-state-machine/internal'
import { warnUnknownOptions } from '@coracle/raft-core/checks'
import { LIMIT_NAMES } from './limits.ts'
import type { EtcdServicesOptions } from './options.ts'

/** One list serves all entry points, because each passes its options on to the server and the services. */
// prettier-ignore
export const SERVER_OPTIONS = [
  'admit', 'audit', 'auth', 'autoCompaction', 'browserHosts', 'checkClient', 'cluster',
  'corsOrigins', 'defragment', 'electionTimeoutMs', 'environment', 'expectsAuth', 'forward',
  'holdsClients', 'hostWhitelist', 'isCatchingUp', 'isDiskFull', 'jsonGateway', 'keepaliveIntervalMs',
  'keepaliveMinTimeMs', 'keepaliveTimeoutMs', 'leaderPriority', 'limits', 'listen', 'listenHttp',
  'listenMetrics', 'logRedaction', 'logRedactionSecret', 'maxConcurrentStreams', 'member',
  'metrics', 'metricsDetail', 'node', 'onHttp', 'onRefused', 'serverVersion', 'servesAsLearner',
  'shutdownTimeoutMs', 'slowRequests', 'stateMachine', 'statistics', 'tickMs', 'tls',
] as const

/** Warns about unknown names at every depth. `own` lists the options that only `caller` has. */
export function warnUnknownServerOptions(
  caller: string,
  options: object,
  own: readonly string[] = [],
): void {
  check(caller, options, [...own, ...SERVER_OPTIONS])
  const { auth, autoCompaction, cluster, limits, member }: Partial<EtcdServicesOptions> =
    Object(options)
  check('auth', auth, ['tokens', 'tokenTtlMs', 'bcryptCost', 'clientCertificates', 'environment'])
  check('auth.tokens', auth?.tokens, ['method', 'publicKey', 'privateKey', 'ttlMs'])
  check('cluster', cluster, ['id', 'findId', 'peerUrls', 'strictReconfigCheck', 'maxLearners'])
  check('limits', limits, LIMIT_NAMES)
  check('member', member, ['id'])
  if (typeof autoCompaction?.mode === 'string') warnUnknownCompactionOptions(autoCompaction)
}

function check(name: string, options: unknown, known: readonly string[]): void {
  if (typeof options === 'object' && options !== null)
    warnUnknownOptions(name, options as Record<string, unknown>, known)
}
