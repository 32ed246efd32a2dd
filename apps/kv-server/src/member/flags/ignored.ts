/**
 * etcd flags that Coracle does not implement. Most are accepted and ignored, so that existing etcd
 * command lines work unchanged. Only {@link UNSUPPORTED_FLAGS} cause an error.
 */

export interface IgnoredFlag {
  /** Whether the flag is a boolean, whose value may be omitted. */
  readonly isSwitch: boolean
  readonly why: string
}

export interface UnsupportedFlag extends IgnoredFlag {
  /** Values that are accepted because they turn the feature off, such as `--proxy=off`. */
  readonly harmless: readonly string[]
}

const LEVELDB = 'there is no bbolt backend; the storage batches writes automatically'
const ONE_DIRECTORY = 'log and snapshots are in the data directory and are truncated automatically'
const COMPACTION = 'compaction runs in the background and is paced automatically'
const ALWAYS_COMPARED = 'use --corrupt-check-time to detect data corruption'
const LEASES = 'every member tracks remaining TTLs, so leases survive a leader change'
const PEER_IO = 'peer connections have built-in keepalive'
const NO_TRACING = 'tracing is not supported; see /metrics'
const ONE_VERSION = 'a rollback needs no preparation'
const NO_V2 = 'the v2 API is not supported'
const LOG_ROTATION = 'use logrotate with copytruncate to rotate log files'
const GATEWAY_INSIDE = 'the JSON gateway runs in the same process and needs no certificate'

const OBSOLETE = [
  'cluster-active-size',
  'cluster-remove-delay',
  'cluster-sync-interval',
  'force',
  'max-result-buffer',
  'max-retry-attempts',
  'retry-interval',
  'snapshot',
  'v',
  'vv',
]

export const IGNORED_FLAGS: Readonly<Record<string, IgnoredFlag>> = {
  'wal-dir': value(ONE_DIRECTORY),
  'max-wals': value(ONE_DIRECTORY),
  'max-snapshots': value(ONE_DIRECTORY),
  'backend-batch-interval': value(LEVELDB),
  'backend-batch-limit': value(LEVELDB),
  'backend-bbolt-freelist-type': value(LEVELDB),
  'bootstrap-defrag-threshold-megabytes': value(LEVELDB),
  'memory-mlock': booleanFlag(LEVELDB),
  'compaction-batch-limit': value(COMPACTION),
  'compaction-sleep-interval': value(COMPACTION),
  'compact-hash-check-enabled': booleanFlag(ALWAYS_COMPARED),
  'compact-hash-check-time': value(ALWAYS_COMPARED),
  'wait-cluster-ready-timeout': value('a member reports ready once there is a leader'),
  'raft-read-timeout': value(PEER_IO),
  'raft-write-timeout': value(PEER_IO),
  'set-member-localaddr': booleanFlag('the operating system chooses the local address'),
  'socket-reuse-address': booleanFlag('always enabled'),
  'socket-reuse-port': booleanFlag('a member never shares its ports with another process'),
  'client-cert-file': value(GATEWAY_INSIDE),
  'client-key-file': value(GATEWAY_INSIDE),
  'enable-pprof': booleanFlag('use the Node.js profiler'),
  'enable-distributed-tracing': booleanFlag(NO_TRACING),
  'distributed-tracing-address': value(NO_TRACING),
  'distributed-tracing-service-name': value(NO_TRACING),
  'distributed-tracing-instance-id': value(NO_TRACING),
  'distributed-tracing-sampling-rate': value(NO_TRACING),
  'downgrade-check-time': value(ONE_VERSION),
  'next-cluster-version-compatible': booleanFlag(ONE_VERSION),
  'enable-lease-checkpoint': booleanFlag(LEASES),
  'enable-lease-checkpoint-persist': booleanFlag(LEASES),
  'txn-mode-write-with-shared-buffer': booleanFlag(LEVELDB),
  'stop-grpc-service-on-defrag': booleanFlag('defragmentation does not block requests'),
  logger: value('the logger implementation is not configurable'),
  'log-package-levels': value('use --log-level'),
  debug: booleanFlag('use --log-level=debug'),
  'disable-log-sampling': booleanFlag('log lines are not sampled'),
  'enable-log-rotation': booleanFlag(LOG_ROTATION),
  'log-rotation-config-json': value(LOG_ROTATION),
  'enable-v2': booleanFlag(NO_V2),
  'enable-v2v3': value(NO_V2),
  'v2-deprecation': value(NO_V2),
  'proxy-failure-wait': value(NO_V2),
  'proxy-refresh-interval': value(NO_V2),
  'proxy-dial-timeout': value(NO_V2),
  'proxy-write-timeout': value(NO_V2),
  'proxy-read-timeout': value(NO_V2),
  'discovery-fallback': value(NO_V2),
  'discovery-proxy': value(NO_V2),
  config: value('use --config-file'),
  'peer-heartbeat-interval': value('use --heartbeat-interval'),
  'peer-election-timeout': value('use --election-timeout'),
  ...Object.fromEntries(
    OBSOLETE.map((name) => [name, booleanFlag('obsolete; also ignored by etcd')]),
  ),
}

/**
 * Flags that are rejected, because ignoring them would bootstrap a different cluster than intended.
 */
export const UNSUPPORTED_FLAGS: Readonly<Record<string, UnsupportedFlag>> = {
  discovery: {
    ...value('discovery.etcd.io was shut down; use --discovery-token and --discovery-endpoints'),
    harmless: [],
  },
  proxy: { ...value(NO_V2), harmless: ['off'] },
}

function value(why: string): IgnoredFlag {
  return { isSwitch: false, why }
}

function booleanFlag(why: string): IgnoredFlag {
  return { isSwitch: true, why }
}
