/**
 * Embeds a server in each replica of a service. The cluster is injected, so this package does not
 * depend on a peer transport.
 */
import { UNKNOWN_CLUSTER_ID } from '@coracle/etcd-protocol/internal'
import { type KvResult, kvStateMachine } from '@coracle/kv-state-machine'
import { guardRevisions } from '@coracle/kv-state-machine/internal'
import {
  type ClusterId,
  type Environment,
  RaftError,
  type RaftNode,
  type StartNodeOptions,
  systemEnvironment,
} from '@coracle/raft-core'
import { copyOptions, sleep } from '@coracle/raft-core/internal'
import { checkFunction, omitUndefined } from '@coracle/raft-core/checks'
import { hasUnappliedAuthChange } from '../services/access/unapplied-auth.ts'
import { etcdMetrics } from '../services/metrics/etcd-metrics.ts'
import { memberIdOf } from '../protocol/ids.ts'
import { type EtcdServerOptions, type EtcdServer, serveEtcd } from '../server/server.ts'
import { SERVER_OPTIONS, checkServerOptionNames } from '../services/options/unknown-options.ts'
import { Clients } from './clients.ts'
import type { Controls } from './controls.ts'
import { checkEmbedded, type EmbeddedOptions, type Member, publish } from './member.ts'

const REPUBLISH_MS = 100

/** The subset of a `@coracle/cluster` member that the server uses. */
export interface StartedMember extends AsyncDisposable {
  readonly node: RaftNode<KvResult>
  /**
   * Starts a graceful shutdown. The node keeps serving requests until the member is disposed, and
   * disposal waits for this step to finish. Never rejects.
   *
   * @internal
   */
  retire?(): Promise<void>
  /**
   * Releases the log's unused disk space.
   *
   * @internal
   */
  defragment?(): Promise<void>
  /** Returns the member's health. `clusterId` is null until it is known. */
  health?(): { readonly clusterId: ClusterId | null }
}

export interface ClusteredServerOptions<Started extends StartedMember>
  extends EmbeddedOptions, Pick<EtcdServerOptions, 'autoCompaction'> {
  /**
   * A function that starts the Raft member. It must pass the given options on to `startMember`, as
   * in `(parts) => startMember({ ...parts, address, … })`.
   */
  readonly cluster: (
    parts: Pick<StartNodeOptions<KvResult>, 'stateMachine' | 'trace' | 'copyCommands'>,
  ) => Promise<Started>
  /**
   * Components supplied by `@coracle/embedded`, which disposes the state machine after the server.
   *
   * @internal
   */
  readonly parts?: Pick<
    EtcdServerOptions,
    'stateMachine' | 'forward' | 'statistics' | 'metrics' | 'isDiskFull' | 'serverVersion'
  > & {
    /** The name shown in the member list. Default: the member id. */
    readonly name: string | undefined
    /**
     * Whether startup waits for this member's name to be committed to the member list, which
     * requires a quorum.
     */
    readonly waitForMajority: boolean
    /** Called once the member has started. If it throws, the member is closed. */
    readonly beforeListening?: () => void
  }
}

/**
 * A server that belongs to a multi-process cluster. The test helpers `reset` and `advanceTime` are
 * not available, because they would release locks held by other processes.
 */
export interface ClusteredServer<Started extends StartedMember>
  extends EtcdServer, Pick<Controls, 'client' | 'connect'> {
  /**
   * The cluster member created by the `cluster` option. Use it to access `leave` and `stopped`.
   * Closing the server also closes the member.
   */
  readonly member: Started
}

/** Starts a cluster member with `options.cluster`, and serves the etcd API on it. */
export async function startClusteredServer<Started extends StartedMember>(
  options: ClusteredServerOptions<Started>,
): Promise<ClusteredServer<Started>> {
  checkEmbedded(options)
  checkServerOptionNames('startServer', options, ['parts'], {
    advice: { storage: 'when cluster is set, pass storage to startMember instead' },
  })
  const {
    cluster,
    listen = [],
    parts,
    ...rest
  } = copyOptions(options, [...SERVER_OPTIONS, 'parts'])
  const others = omitUndefined(rest)
  checkFunction('cluster', cluster)
  const { environment = systemEnvironment() } = options
  const metrics = parts?.metrics ?? etcdMetrics({ environment })
  const stateMachine = parts?.stateMachine ?? kvStateMachine({ stopAtUnknownCommand: true })
  const started = await cluster({
    stateMachine: stateMachine.cooperative(environment),
    trace: metrics.trace,
    copyCommands: false,
  })
  const { node } = started
  const clients = new Clients(environment)
  let server: EtcdServer | undefined
  let stopped: Promise<void> | undefined
  let published: Promise<void> | undefined
  const stop = async (): Promise<void> => {
    await using _ = started
    // Tell the member to begin shutting down before draining requests. This stops its leader-only
    // tasks, and prevents it from being elected during the drain.
    await Promise.all([started.retire?.(), server?.close().finally(() => clients.end())])
  }
  const close = (): Promise<void> => (stopped ??= stop().then(() => published))
  try {
    parts?.beforeListening?.()
    const { electionTicks, tickMs, leaderPriority, requestTimeoutTicks } = await node.reconfigure(
      {},
    )
    const requestTimeoutMs = requestTimeoutTicks * tickMs
    const guarded = { node, stateMachine, environment, requestTimeoutMs, joinsAutomatically: true }
    const { propose } = await guardRevisions(guarded, {})
    server = await serveEtcd({
      defragment: async () => await started.defragment?.(),
      ...others,
      ...parts,
      node: { ...node, propose },
      stateMachine,
      metrics,
      listen,
      servesAsLearner: true,
      cluster: { id: UNKNOWN_CLUSTER_ID, findId: () => started.health?.().clusterId ?? null },
      member: { id: memberIdOf(node.id) },
      electionTimeoutMs: electionTicks * tickMs,
      tickMs,
      leaderPriority,
    })
    const member = { node, stateMachine, server, close }
    const name = parts?.name ?? node.id
    if (parts?.waitForMajority === false) {
      // The member has replayed its log, and the caller accepts stale reads, but not an open store.
      if (!(await hasUnappliedAuthChange(node, stateMachine))) server.endInitialSync()
      published = publishEventually(member, name, environment)
    } else await publishUntilKnown(member, name)
    const connect: Controls['connect'] = (how) =>
      clients.connect([{ name: 'in-process', member }], how)
    return {
      ...server,
      member: started,
      client: connect(),
      connect,
      close,
      [Symbol.asyncDispose]: close,
    }
  } catch (error) {
    await close()
    throw error
  }
}

/**
 * Adds the member's name and URLs to the member list. The update is idempotent, so it is retried if
 * a leader change interrupts it.
 */
async function publishUntilKnown(member: Member, name: string): Promise<void> {
  try {
    await publish(member, name)
  } catch (error) {
    const code = error instanceof RaftError ? error.code : null
    if (code !== 'OUTCOME_UNKNOWN' && code !== 'PROPOSAL_DROPPED') throw error
    // Wait for a leader before retrying. Without a quorum, this read throws and ends the retries.
    await member.node.read()
    await publishUntilKnown(member, name)
  }
}

/**
 * Adds the member's name and URLs to the member list, retrying until it succeeds or the node stops.
 * Errors are ignored here, because fatal ones are reported through `node.stopped`.
 */
async function publishEventually(
  member: Member,
  name: string,
  environment: Environment,
): Promise<void> {
  const { node } = member
  const hasStopped = node.stopped.then(() => true)
  for (;;) {
    const [attempt] = await Promise.allSettled([publish(member, name)])
    if (attempt.status === 'fulfilled') return
    if (await Promise.race([hasStopped, sleep(environment, REPUBLISH_MS)])) return
  }
}
