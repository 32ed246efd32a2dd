import { checkCompactionNames } from '@coracle/kv-state-machine/internal'
import { checkOptionNames, type NameHints } from '@coracle/raft-core/checks'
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

/** Rejects unknown names at every depth. `own` lists the options that only `caller` has. */
export function checkServerOptionNames(
  caller: string,
  options: object,
  own: readonly string[] = [],
  hints?: NameHints,
): void {
  checkOptionNames(caller, options, [...own, ...SERVER_OPTIONS], hints)
  const { auth, autoCompaction, cluster, limits, member }: Partial<EtcdServicesOptions> =
    Object(options)
  checkOptionNames('auth', auth, [
    'tokens',
    'tokenTtlMs',
    'bcryptCost',
    'clientCertificates',
    'environment',
  ])
  checkOptionNames('auth.tokens', auth?.tokens, ['method', 'publicKey', 'privateKey', 'ttlMs'])
  checkOptionNames('cluster', cluster, [
    'id',
    'findId',
    'peerUrls',
    'strictReconfigCheck',
    'maxLearners',
  ])
  checkOptionNames('limits', limits, LIMIT_NAMES)
  checkOptionNames('member', member, ['id'])
  if (typeof autoCompaction?.mode === 'string') checkCompactionNames(autoCompaction)
}
