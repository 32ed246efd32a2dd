/** Composes a member of a cluster, a key-value store on disk and etcd's services. */
import { setTimeout } from 'node:timers/promises'
import type { RunningBackup } from '@coracle/backup'
import {
  type ClusterOptions,
  consoleLog,
  formatMetrics,
  guardLog,
  loggedDiskSpace,
  type RunningMember,
  startMember,
} from '@coracle/cluster'
import {
  type ClusteredServer,
  type EtcdServerOptions,
  startClusteredServer,
} from '@coracle/etcd-api'
import type { KvResult } from '@coracle/kv-state-machine'
import { StorageError, systemEnvironment, type Waiting } from '@coracle/raft-core'
import { checkArray, checkObject } from '@coracle/raft-core/checks'
import manifest from '../package.json' with { type: 'json' }
import { type EmbeddedBackupOptions, prepareRunner } from './backups/continuous.ts'
import { type Keys, locateLog, openKeys, resolveLocation } from './directory.ts'
import { Forwarding } from './forwarding.ts'
import { MetricsPage, type MetricsSource } from './metrics.ts'

/** The options of a member of `@coracle/cluster`, and those of its server. */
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
  /** The data directory. An empty one makes a new member. */
  readonly location: string
  /**
   * Addresses for clients in other processes, such as `coracle status`: `127.0.0.1:2379`. They have no
   * TLS, and `secret` does not protect them. Web pages are rejected unless `corsOrigins` or `browserHosts`
   * allows them. Default: none.
   */
  readonly listenClients?: readonly string[]
  /** The history to keep, or null for all. Default: five minutes. */
  readonly autoCompaction?: NonNullable<EtcdServerOptions['autoCompaction']> | null
  /**
   * Backs the cluster up continuously. Give all members the same: one works at a time. `restoreEmbeddedAt`
   * restores any moment. Default: no backup.
   */
  readonly backup?: EmbeddedBackupOptions | undefined
  /** The same on all members. Default: etcd's, but a quota of 8 GiB, and transactions of 65,536 operations and 16 MiB. */
  readonly limits?: NonNullable<EtcdServerOptions['limits']>
}

/** A running member. `client` reaches its server without sockets; `member` has its health and backups. */
export type Embedded = Pick<
  ClusteredServer<RunningMember<KvResult>>,
  'client' | 'connect' | 'member' | 'addresses' | 'close' | typeof Symbol.asyncDispose
>

/** What {@link startEmbedded} returns. */
export interface RunningEmbedded extends Embedded {
  /**
   * The metrics of the server, of the cluster and of all added sources, in the text format of Prometheus.
   * `listenClients` serves the same as `/metrics`.
   */
  metrics(this: void): Promise<string>
  /**
   * Adds a source to those metrics, until the returned function is called. If it fails, or takes over 5 s, that
   * is logged, and it is left out. So is, silently, a series that the server or an earlier source has.
   *
   * @example
   * server.addMetrics(db.metrics)
   */
  addMetrics(this: void, source: MetricsSource): () => void
}

const UNSUPPORTED = ['storage', 'environment']
const LOCK_RETRY_MS = 50
const RETENTION_MS = 300_000
const QUOTA_BYTES = 8 * 1024 ** 3
/** Enough to change 10,000 rows with two indexes. */
const MAX_TXN_OPS = 65_536
const MAX_REQUEST_BYTES = 16 << 20

/**
 * Starts a member with its keys on disk: alone, or with `address`, `founders` and `secret` as one of a
 * cluster. Resolves when it has caught up, and by default waits for a majority until `signal` aborts. Rejects as
 * `startMember` of `@coracle/cluster` does.
 *
 * @example
 * await using server = await startEmbedded({ location: './data' })
 * await server.client.put('greeting', 'hello')
 */
export async function startEmbedded(options: EmbeddedOptions): Promise<RunningEmbedded> {
  checkObject('options', options)
  const location = resolveLocation(options.location)
  const clock = systemEnvironment()
  const deadline = clock.now() + (options.lockTimeoutMs ?? 0)
  for (let attempt = options; ; attempt = { ...options, lockTimeoutMs: 0 }) {
    try {
      return await start({ ...attempt, location })
    } catch (error) {
      // The member waits for the log, but a process that ends releases the keys a moment later.
      const isLocked = error instanceof StorageError && error.code === 'LOCKED'
      if (!isLocked || clock.now() >= deadline) throw error
    }
    await setTimeout(LOCK_RETRY_MS)
  }
}

async function start(options: EmbeddedOptions): Promise<RunningEmbedded> {
  const {
    listenClients = [],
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
    ...member
  } = options
  for (const name of UNSUPPORTED)
    if (name in options) throw new TypeError(`an embedded server has no option ${name}`)
  checkArray('listenClients', listenClients)
  checkObject('limits', limits)
  const { maxRequestBytes = Math.min(member.maxCommandBytes ?? Infinity, MAX_REQUEST_BYTES) } =
    limits
  const location = await locateLog(member.location)
  const startBackup = backup === undefined ? null : await prepareRunner(backup, member)
  const log = guardLog(member.log ?? consoleLog)
  const space = loggedDiskSpace(log)
  const keys = openKeys(member.location, space)
  const forwarding = new Forwarding()
  const page = new MetricsPage(log, systemEnvironment())
  const metrics = page.ofServer
  try {
    const server = await startClusteredServer(
      {
        listen: listenClients,
        corsOrigins,
        ...(browserHosts === undefined ? {} : { browserHosts }),
        limits: {
          quotaBackendBytes: QUOTA_BYTES,
          maxTxnOps: MAX_TXN_OPS,
          ...limits,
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
            location,
            space,
            wrapNetwork: forwarding.wrapNetwork,
            wrapStorage: (storage) => metrics.measureStorage(storage),
            trace(event) {
              parts.trace?.(event)
              member.trace?.(event)
            },
          }),
      },
      {
        name: member.address,
        stateMachine: keys.stateMachine,
        forward: forwarding.forward,
        metrics,
        isDiskFull: space.isFull,
        serverVersion: manifest.version,
        waitForMajority: member.waitForMajority ?? true,
        statistics: listenClients.length > 0,
      },
    )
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
  server: ClusteredServer<RunningMember<KvResult>>,
  keys: Keys,
  backup: Pick<RunningBackup, 'close'> | undefined,
): Embedded {
  let closed: Promise<void> | undefined
  const stop = async (): Promise<void> => {
    await using _ = keys
    // The other members hear of the shutdown at once, while the backup reads its last writes.
    if (backup !== undefined) await Promise.all([server.member.retire?.(), backup.close()])
    await server.close()
  }
  const close = (): Promise<void> => (closed ??= stop())
  const { client, member, addresses } = server
  // A member that has left, was removed or has failed frees the rest too. `close` reports a failure of that.
  member.stopped.then(close).catch(() => {})
  const leave = async (waiting?: Waiting): Promise<void> => {
    // A removed member no longer learns what has become of its writes.
    using _ = await server.drain?.()
    await member.leave(waiting)
    await close()
  }
  return {
    client,
    connect: (options) => server.connect(options),
    // However the member is ended, its server drains first.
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
