/** Converts flags to the configuration of a member, and checks their combinations. */
import type { AutoCompaction } from '@coracle/etcd-api'
import type { Peer } from '@coracle/raft-core'
import { UsageError } from '../../base/arguments/usage.ts'
import { parseDuration } from '../../base/text/duration.ts'
import { CORRUPT_CHECK } from '../flags/feature-gates.ts'
import type { Settings } from '../flags/parse.ts'
import { type ApiOptions, toApiOptions } from '../flags/serving.ts'
import { type AuthToken, idleTokenOptions, parseAuthToken } from './auth-token.ts'
import {
  checkOneSource,
  type DiscoveryService,
  resolveDiscoveryService,
  idleDiscovery,
  type SrvDomain,
  parseSrvDomain,
} from './discovery.ts'
import { type Beginning, beginningIfAny, resolveBeginning } from './initial-cluster.ts'
import { idleSecurity, type Security, resolveSecurity } from './security.ts'
import { advertisedClientUrls, type Endpoint, listenEndpoints, urls } from './urls.ts'

export interface ServerConfig extends Beginning, Security {
  readonly name: string
  readonly dataDir: string
  readonly listenClients: readonly Endpoint[]
  /** For HTTP only. If empty, `listenClients` serve HTTP, too. */
  readonly listenHttp: readonly Endpoint[]
  readonly advertiseClientUrls: readonly string[]
  /** For metrics and health checks only. */
  readonly listenMetrics: readonly Endpoint[]
  readonly listenPeers: readonly Endpoint[]
  /** `--initial-advertise-peer-urls`: they identify this member among the initial members. */
  readonly advertisePeerUrls: readonly string[]
  readonly clusterToken: string
  /** The domain of DNS discovery, which finds the other initial members at the first start. Null: not used. */
  readonly srvDomain: SrvDomain | null
  /** The same for the discovery service. */
  readonly discovery: DiscoveryService | null
  /** False: this member joins an existing cluster, to which it was added. */
  readonly isNewCluster: boolean
  /** With an empty data directory, this member adds itself to the cluster of its peers. */
  readonly autoJoin: boolean
  /** Names the snapshot that the cluster was restored from, if any. Not a flag: the data directory has it. */
  readonly origin?: string | undefined
  /** The addresses of the other members, for a member that joins and has no membership yet. */
  readonly contacts: readonly Peer[]
  /** Restart as a one-member cluster from this member's data. */
  readonly forceNewCluster: boolean
  /** Interval of data corruption checks by the leader, in milliseconds. 0: disabled. */
  readonly corruptCheckMs: number
  /** Check for data corruption before serving clients. */
  readonly initialCorruptCheck: boolean
  readonly heartbeatMs: number
  readonly electionMs: number
  readonly leaderPriority: number
  readonly preVote: boolean
  /** Whether most of the first election timeout counts as elapsed when the member starts. */
  readonly electsEarly: boolean
  readonly snapshotEntries: number
  readonly keepEntries: number
  readonly maxRequestBytes: number
  /** Null: disabled. */
  readonly autoCompaction: AutoCompaction | null
  readonly authToken: AuthToken
  readonly servesConsole: boolean
  /** The thresholds of the log of slow requests. */
  readonly slowRequests: { readonly requestMs: number; readonly applyMs: number }
  /** `stdout`, or the path of a file. Null: no audit log. */
  readonly auditLogPath: string | null
  readonly logRedaction: boolean
  readonly logRedactionSecretFile: string | null
  /** What only the client API reads, as it takes it. */
  readonly api: ApiOptions
  readonly peerTransport: 'tcp' | 'grpc'
  /** Of a new data directory. Existing ones keep theirs. */
  readonly storage: 'file' | 'level'
  readonly fsync: boolean
  /** Warnings about flags without an effect. */
  readonly remarks: readonly string[]
}

/** Same limit as in etcd: a longer timeout delays failover too much. */
const MAX_ELECTION_MS = 50_000

/**
 * Throws a {@link UsageError} if the settings contradict each other. If the data directory is initialized,
 * the flags about the initial cluster are not checked.
 */
export function resolveConfig(
  settings: Settings,
  { isInitialized = false }: { readonly isInitialized?: boolean } = {},
): ServerConfig {
  const { name } = settings
  if (name === '') throw new UsageError('--name must not be empty')
  checkTimes(settings)
  checkOneSource(settings)
  const srvDomain = parseSrvDomain(settings)
  const discovery = resolveDiscoveryService(settings)
  if (discovery !== null && settings['initial-cluster-state'] === 'existing' && !isInitialized)
    throw new UsageError(
      'discovery URL should not be set when joining existing initial cluster: leave out --discovery-token and --discovery-endpoints, or --initial-cluster-state=existing',
    )
  const {
    'listen-client-urls': listenClients,
    'listen-client-http-urls': listenHttp,
    'listen-metrics-urls': listenMetrics,
    'listen-peer-urls': listenPeers,
  } = listenEndpoints(settings)
  const dataDir = resolveDataDir(settings)
  // As in etcd, the discovery token replaces the cluster token, so that cluster IDs are unique.
  const initial =
    discovery === null ? settings : { ...settings, 'initial-cluster-token': discovery.token }
  const clients = [...listenClients, ...listenHttp, ...listenMetrics]
  const listening = {
    clients,
    peers: listenPeers,
    dataDir,
    srvDomain: srvDomain?.domain ?? null,
  }
  return {
    name,
    dataDir,
    listenClients,
    advertiseClientUrls: advertisedClientUrls(settings),
    listenHttp,
    listenMetrics,
    listenPeers,
    ...resolveSecurity(settings, listening),
    ...(isInitialized ? beginningIfAny(initial) : resolveBeginning(initial)),
    advertisePeerUrls: urls(settings, 'initial-advertise-peer-urls'),
    clusterToken: settings['initial-cluster-token'],
    srvDomain,
    discovery,
    contacts: [],
    forceNewCluster: settings['force-new-cluster'],
    corruptCheckMs: settings['corrupt-check-time'],
    initialCorruptCheck:
      settings['initial-corrupt-check'] || settings['feature-gates'].get(CORRUPT_CHECK) === true,
    isNewCluster: settings['initial-cluster-state'] === 'new',
    autoJoin: settings['auto-join'],
    heartbeatMs: settings['heartbeat-interval'],
    electionMs: settings['election-timeout'],
    preVote: settings['pre-vote'],
    leaderPriority: settings['leader-priority'],
    electsEarly: settings['pre-vote'] && settings['initial-election-tick-advance'],
    snapshotEntries: settings['snapshot-count'],
    keepEntries: settings['snapshot-catchup-entries'],
    maxRequestBytes: settings['max-request-bytes'],
    autoCompaction: parseAutoCompaction(settings),
    authToken: parseAuthToken(settings['auth-token']),
    // Who has turned off the gateway wants no access to keys over HTTP.
    servesConsole: settings['enable-console'] && settings['enable-grpc-gateway'],
    slowRequests: {
      requestMs: Math.ceil(settings['warning-unary-request-duration']),
      applyMs: Math.ceil(settings['warning-apply-duration']),
    },
    auditLogPath: resolveAuditLogPath(settings),
    logRedaction: settings['log-redaction'],
    logRedactionSecretFile: settings['log-redaction-secret-file'] || null,
    api: toApiOptions(settings),
    peerTransport: settings['peer-transport'],
    storage: settings.storage,
    fsync: !settings['unsafe-no-fsync'],
    remarks: [
      ...idleSecurity(settings, listening),
      ...idleDiscovery(settings, { isInitialized }),
      ...idleTokenOptions(settings['auth-token']),
    ],
  }
}

/** Default: `<name>.coracle`. */
export function resolveDataDir(settings: Pick<Settings, 'name' | 'data-dir'>): string {
  return settings['data-dir'] === '' ? `${settings.name}.coracle` : settings['data-dir']
}

function resolveAuditLogPath(settings: Settings): string | null {
  const path = settings['audit-log-path']
  // Otherwise `stderr` would be taken for the name of a file.
  if (['stderr', 'default', '-', ...settings['log-outputs']].includes(path))
    throw new UsageError(
      `--audit-log-path must be stdout or a file, and none of --log-outputs, not '${path}'`,
    )
  return path === '' ? null : path
}

const HOUR_MS = 3_600_000
/** Unlike etcd, auto-compaction is enabled by default: otherwise history grows until the quota is exceeded. */
const DEFAULT_HISTORY_MS = HOUR_MS

/** A number without a unit is in hours, or in revisions. */
function parseAutoCompaction(settings: Settings): AutoCompaction | null {
  const mode = settings['auto-compaction-mode']
  const text = settings['auto-compaction-retention']
  const count = /^\d{1,15}$/.test(text) ? Number(text) : null
  if (count === 0) return null
  if (mode === 'revision') {
    if (text === '') return null
    if (count !== null) return { mode, retention: count }
    throw new UsageError(`--auto-compaction-retention must be a number of revisions, not '${text}'`)
  }
  if (text === '') return { mode, retentionMs: DEFAULT_HISTORY_MS, unlessFromEtcd: true }
  const retentionMs = count === null ? parseDuration(text) : count * HOUR_MS
  if (retentionMs === 0) return null
  if (retentionMs === null || retentionMs < 1_000)
    throw new UsageError(
      `--auto-compaction-retention must be a time of at least 1s such as 90m, or a number of hours, not '${text}'`,
    )
  return { mode, retentionMs: Math.round(retentionMs) }
}

function checkTimes(settings: Settings): void {
  const heartbeat = settings['heartbeat-interval']
  const election = settings['election-timeout']
  if (election < 5 * heartbeat)
    throw new UsageError(
      `--election-timeout[${election}ms] should be at least as 5 times as --heartbeat-interval[${heartbeat}ms]`,
    )
  if (election > MAX_ELECTION_MS)
    throw new UsageError(
      `--election-timeout[${election}ms] is too long, and should be set less than ${MAX_ELECTION_MS}ms`,
    )
}
