/**
 * Assembles an embedded server from a cluster member, an on-disk key-value store and the etcd
 * services.
 */
import { setTimeout } from 'node:timers/promises'
import type { RunningBackup } from '@coracle/backup'
import {
  type ClusterOptions,
  consoleLog,
  formatMetrics,
  type Member,
  startMember,
} from '@coracle/cluster'
import { loggedDiskSpace, MEMBER_OPTIONS } from '@coracle/cluster/internal'
import type { ClusteredServer, EtcdServerOptions } from '@coracle/etcd-api'
import { LIMIT_NAMES, startClusteredServer } from '@coracle/etcd-api/internal'
import type { KvResult } from '@coracle/kv-state-machine'
import {
  type AllowUndefined,
  StorageError,
  systemEnvironment,
  type Waiting,
} from '@coracle/raft-core'
import {
  checkArray,
  checkObject,
  checkOptional,
  checkOptionNames,
  omitUndefined,
} from '@coracle/raft-core/checks'
import { copyOptions, guardLog } from '@coracle/raft-core/internal'
import manifest from '../package.json' with { type: 'json' }
import { type EmbeddedBackupOptions, prepareBackupAgent } from './backups/continuous.ts'
import { resolveLocation } from './directory.ts'
import { checkLocal } from './exposure.ts'
import { Forwarding } from './forwarding.ts'
import { MetricsPage, type MetricsSource } from './metrics.ts'
import { type Platform, systemPlatform } from './platform.ts'

/** Options for {@link startEmbedded}: the `@coracle/cluster` member options plus server options. */
export interface EmbeddedOptions
  extends
    Omit<ClusterOptions, 'storage' | 'environment' | 'location'>,
    Pick<
      EtcdServerOptions,
      | 'auth'
      | 'audit'
      | 'slowRequests'
      | 'logRedaction'
      | 'logRedactionSecret'
      | 'corsOrigins'
      | 'browserHosts'
    > {
  /** The data directory. If it is empty, a new member is created. */
  readonly location: string
  /**
   * Listen addresses for external clients such as `coracle status`, for example `127.0.0.1:2379`.
   * These listeners do not use TLS and are not protected by `secret`. The start therefore rejects
   * with a TypeError if an address is not loopback and authentication is disabled. Default: none.
   */
  readonly listenClients?: readonly string[]
  /** Allows `listenClients` beyond loopback without authentication. Default: false. */
  readonly insecureClients?: boolean
  /** History retention policy, or null to disable automatic compaction. Default: five minutes. */
  readonly autoCompaction?: NonNullable<EtcdServerOptions['autoCompaction']> | null
  /**
   * Enables continuous backup. Use the same settings on all members; one backup agent is active at
   * a time. Use `restoreEmbeddedAt` for point-in-time recovery. Default: disabled.
   */
  readonly backup?: EmbeddedBackupOptions | undefined
  /**
   * Request and storage limits. Use the same values on all members. The defaults match etcd, except
   * for an 8 GiB quota and a transaction limit of 65,536 operations and 16 MiB.
   */
  readonly limits?: NonNullable<EtcdServerOptions['limits']>
  /** @internal */
  readonly platform?: Platform | undefined
}

/**
 * A running embedded server. `client` is an in-process client, and `member` provides health checks
 * and backups.
 */
export interface Embedded extends Pick<
  ClusteredServer<Member<KvResult>>,
  'client' | 'connect' | 'member' | 'addresses' | 'close' | typeof Symbol.asyncDispose
> {
  /**
   * Returns server, cluster and custom metrics in Prometheus text format. They are also served at
   * `/metrics` on the `listenClients` addresses.
   */
  metrics(this: void): Promise<string>
  /**
   * Registers a custom metrics source, and returns a function that unregisters it. A source that
   * fails or takes longer than 5 s is logged and skipped. Series already exported by the server or
   * an earlier source are silently dropped.
   *
   * @example
   * server.addMetrics(db.metrics)
   */
  addMetrics(this: void, source: MetricsSource): () => void
}

const OPTIONS = [
  ...MEMBER_OPTIONS,
  'listenClients',
  'insecureClients',
  'corsOrigins',
  'browserHosts',
  'autoCompaction',
  'limits',
  'auth',
  'audit',
  'slowRequests',
  'logRedaction',
  'logRedactionSecret',
  'backup',
  'platform',
] as const
const UNSUPPORTED = ['storage', 'environment']
const LOCK_RETRY_MS = 50
const RETENTION_MS = 300_000
const QUOTA_BYTES = 8 * 1024 ** 3
/** Enough to change 10,000 rows with two indexes. */
const MAX_TXN_OPS = 65_536
const MAX_REQUEST_BYTES = 16 << 20

/**
 * Starts an embedded server with on-disk storage. Set `address`, `founders` and `secret` to run it
 * as part of a cluster. Resolves once the member has caught up. By default, waits for a quorum
 * until `signal` is aborted. Rejects with the same errors as `startMember` from `@coracle/cluster`.
 *
 * @example
 * await using server = await startEmbedded({ location: './data' })
 * await server.client.put('greeting', 'hello')
 */
export async function startEmbedded(options: AllowUndefined<EmbeddedOptions>): Promise<Embedded> {
  checkObject('options', options)
  checkOptionNames('startEmbedded', options, OPTIONS)
  const location = resolveLocation(options.location)
  const clock = systemEnvironment()
  const deadline = clock.now() + (options.lockTimeoutMs ?? 0)
  for (let retry = {}; ; retry = { lockTimeoutMs: 0 }) {
    try {
      return await start({
        ...copyOptions(options, OPTIONS),
        ...retry,
        location,
      } as EmbeddedOptions)
    } catch (error) {
      // `startMember` only waits for the log lock. An exiting process releases the store lock
      // slightly later, so retry.
      const isLocked = error instanceof StorageError && error.code === 'LOCKED'
      if (!isLocked || clock.now() >= deadline) throw error
    }
    await setTimeout(LOCK_RETRY_MS)
  }
}

async function start(options: EmbeddedOptions): Promise<Embedded> {
  const {
    listenClients = [],
    insecureClients = false,
    corsOrigins = [],
    browserHosts,
    autoCompaction = { mode: 'periodic', retentionMs: RETENTION_MS },
    limits = {},
    auth = {},
    audit,
    slowRequests,
    logRedaction,
    logRedactionSecret,
    backup,
    platform = systemPlatform,
    ...rest
  } = options
  const { location, ...member } = omitUndefined(rest)
  for (const name of UNSUPPORTED)
    if (name in member) throw new TypeError(`an embedded server has no option ${name}`)
  checkArray('listenClients', listenClients)
  checkOptional(options, { insecureClients: 'boolean' })
  checkObject('limits', limits)
  const { maxRequestBytes = Math.min(member.maxCommandBytes ?? Infinity, MAX_REQUEST_BYTES) } =
    limits
  const raftLog = await platform.selectLog(location)
  const startBackup = backup === undefined ? null : await prepareBackupAgent(backup, options)
  const log = guardLog(member.log ?? consoleLog)
  const space = loggedDiskSpace(log)
  const keys = platform.openKeys(location, space)
  const timing = omitUndefined({ environment: platform.environment })
  const forwarding = new Forwarding()
  const page = new MetricsPage(log, systemEnvironment())
  const metrics = page.ofServer
  try {
    const server = await startClusteredServer({
      ...timing,
      listen: listenClients,
      corsOrigins,
      ...(browserHosts === undefined ? {} : { browserHosts }),
      limits: {
        quotaBackendBytes: QUOTA_BYTES,
        maxTxnOps: MAX_TXN_OPS,
        ...omitUndefined(copyOptions(limits, LIMIT_NAMES)),
        maxRequestBytes,
      },
      auth,
      audit,
      slowRequests,
      logRedaction,
      logRedactionSecret,
      ...(autoCompaction === null ? {} : { autoCompaction }),
      cluster: (parts) =>
        startMember({
          maxCommandBytes: maxRequestBytes,
          ...member,
          ...parts,
          ...raftLog,
          ...timing,
          space,
          wrapNetwork: forwarding.wrapNetwork,
          ...(member.workerThread === true
            ? { onWrite: metrics.recordAppend }
            : { wrapStorage: (storage) => metrics.measureStorage(storage) }),
          trace(event) {
            parts.trace?.(event)
            member.trace?.(event)
          },
        }),
      parts: {
        name: member.address,
        stateMachine: keys.stateMachine,
        forward: forwarding.forward,
        metrics,
        isDiskFull: space.isFull,
        serverVersion: manifest.version,
        waitForMajority: member.waitForMajority ?? true,
        statistics: listenClients.length > 0,
        beforeListening() {
          if (!insecureClients && !keys.stateMachine.auth.enabled) checkLocal(listenClients)
        },
      },
    })
    forwarding.server = server
    page.add(() => formatMetrics(server.member.health()))
    const embedded = toEmbedded(server, keys, startBackup?.(server))
    return { ...embedded, metrics: page.format, addMetrics: page.add }
  } catch (error) {
    await keys[Symbol.asyncDispose]()
    throw error
  }
}

function toEmbedded(
  server: ClusteredServer<Member<KvResult>>,
  keys: AsyncDisposable,
  backup: Pick<RunningBackup, 'close'> | undefined,
): Omit<Embedded, 'metrics' | 'addMetrics'> {
  let closed: Promise<void> | undefined
  const stop = async (): Promise<void> => {
    await using _ = keys
    // Announce the shutdown to peers while the backup agent flushes the final writes.
    if (backup !== undefined) await Promise.all([server.member.retire?.(), backup.close()])
    await server.close()
  }
  const close = (): Promise<void> => (closed ??= stop())
  const { client, member, addresses } = server
  // Release all resources when the member leaves, is removed or fails. Cleanup errors are reported
  // by `close`.
  member.stopped.then(close).catch(() => {})
  const leave = async (waiting?: Waiting): Promise<void> => {
    // Drain first, because a removed member cannot determine the outcome of in-flight writes.
    using _ = await server.drain?.()
    await member.leave(waiting)
    await close()
  }
  return {
    client,
    connect: (options) => server.connect(options),
    // Override every method that stops the member, so that the server always drains first.
    member: {
      ...member,
      leave,
      remove: (id, waiting) =>
        id === member.node.id ? leave(waiting) : member.remove(id, waiting),
      close,
      [Symbol.asyncDispose]: close,
    },
    addresses,
    close,
    [Symbol.asyncDispose]: close,
  }
}
