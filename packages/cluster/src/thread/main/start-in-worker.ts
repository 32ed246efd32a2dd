import { RaftError } from '@coracle/raft-core'
import { checkStateMachine } from '@coracle/raft-core/internal'
import { checkOptional } from '@coracle/raft-core/checks'
import type { Health } from '../../health.ts'
import { Lifetime } from '../../member/lifetime.ts'
import type { Member } from '../../member/member.ts'
import { openSpace } from '../../member/open-data.ts'
import { type MemberOptions, resolveSettings } from '../../options.ts'
import type { ToWorker, WorkerSetup } from '../shared/calls.ts'
import { Channel } from '../shared/channel.ts'
import { SharedStatus } from '../shared/shared-status.ts'
import { SharedValue } from '../shared/shared-value.ts'
import { Streams } from '../shared/streams.ts'
import { Approvals } from './approvals.ts'
import { serveEvents, serveNetwork, serveSpace } from './callbacks.ts'
import { cloneOptions } from './cloneable.ts'
import { remoteMember } from './remote-member.ts'
import { remoteNode } from './remote-node.ts'
import { Requests } from './requests.ts'
import { spawnWorker } from './spawn.ts'
import { StallDetector } from './stall-detector.ts'
import { StateMachineHost } from './state-machine-host.ts'

/** Starts a member in a worker thread. Only the state machine and callbacks stay in this thread. */
export async function startInWorker<Result>(
  options: MemberOptions<Result>,
): Promise<Member<Result>> {
  const settings = resolveSettings(options)
  const { stateMachine, signal, wrapNetwork, openChannel } = options
  signal?.throwIfAborted()
  const status = new SharedStatus()
  const health = new SharedValue<Health>()
  const heartbeat = new SharedValue<number>()
  const setup = {
    ...describe(options),
    status: status.memory,
    health: health.memory,
    heartbeat: heartbeat.memory,
    tickMs: settings.node.tickMs,
  }

  const lifetime = new Lifetime(settings.environment)
  const { worker, thread, stopped } = connect(lifetime)
  const streams = lifetime.own(new Streams(worker))
  const warn = settings.warnings.forward
  const machine = lifetime.own(new StateMachineHost(stateMachine, worker, streams))
  lifetime.own(thread)
  const space = openSpace(options, settings, lifetime)
  const requests = new Requests(settings.node)
  let detach: (() => void) | undefined
  try {
    detach = stateMachine.attach?.(warn)
    serveEvents(worker, options, settings.log)
    serveSpace(worker, space)
    if (wrapNetwork) serveNetwork(worker, requests, heartbeat, wrapNetwork)
    if (openChannel)
      worker.serve({ fromPeer: openChannel((message) => worker.notify('toPeer', message)) })
    await worker.call('start', setup, signal)
  } catch (error) {
    detach?.()
    lifetime.end((signal?.aborted ? signal.reason : error) as Error)
    throw (await lifetime.stopped) ?? error
  }
  const approvals = new Approvals(worker, heartbeat)
  const stalls = new StallDetector({ settings, lifetime, heartbeat, status, requests })
  const { environment } = settings
  const node = remoteNode({
    environment,
    worker,
    requests,
    approvals,
    stalls,
    machine,
    status,
    stopped,
  })
  let isNodeStopped = false
  lifetime.spawn(stopped.then(() => (isNodeStopped = true)))
  const member = remoteMember(node, {
    worker,
    requests,
    approvals,
    stalls,
    streams,
    health,
    space,
    settings,
    lifetime,
    hasFailed: () => isNodeStopped || machine.hasApplyFailed,
  })
  // The worker may have finished starting before it received the abort.
  if (signal?.aborted) await member.close()
  signal?.throwIfAborted()
  return member
}

function describe(
  options: MemberOptions<unknown>,
): Pick<WorkerSetup, 'options' | 'durableIndex' | 'syncPoint' | 'has'> {
  const { stateMachine } = options
  checkStateMachine(stateMachine)
  checkOptional(options, { trace: 'function' })
  return {
    options: cloneOptions(options),
    durableIndex: 'persist' in stateMachine ? null : (stateMachine.durableIndex ?? 0),
    syncPoint:
      'persist' in stateMachine || stateMachine.saveSyncPoint === undefined
        ? undefined
        : (stateMachine.syncPoint ?? null),
    has: {
      needsInitialSnapshot: 'persist' in stateMachine && stateMachine.needsInitialSnapshot === true,
      snapshotBase: 'persist' in stateMachine && stateMachine.snapshotBase !== undefined,
      trace: options.trace !== undefined,
      onWrite: options.onWrite !== undefined,
      wrapNetwork: options.wrapNetwork !== undefined,
      openChannel: options.openChannel !== undefined,
    },
  }
}

interface Connection {
  readonly worker: ToWorker
  /**
   * A handle that terminates the worker thread when disposed, releasing its sockets, files and
   * directory locks.
   */
  readonly thread: AsyncDisposable
  /** Resolves when the Raft node stops or the worker thread exits. */
  readonly stopped: Promise<Error | null>
}

function connect(lifetime: Lifetime): Connection {
  const thread = spawnWorker()
  let stopNode: (cause: Error | null) => void
  const stopped = new Promise<Error | null>((resolve) => (stopNode = resolve))
  const stop = (cause: Error | null): void => {
    stopNode(cause)
    lifetime.end(cause)
  }
  const crash = (cause: unknown): void => {
    const message = `the Raft worker thread failed (${String(cause)}). Pending requests may have taken effect: restart the member`
    stop(new Error(message, { cause }))
  }
  thread.on('error', crash).on('messageerror', crash)
  thread.on('exit', (code) => crash(`exit code ${code}`))
  const worker: ToWorker = new Channel(thread, stop)
  worker.serve({
    // Ignore status changes during startup. `remoteNode` installs the real handler.
    statusChanged() {},
    nodeStopped: (cause) => stopNode(cause && worker.errors.decode(cause)),
    stopped: (cause) => stop(cause && worker.errors.decode(cause)),
  })
  const terminate = async (): Promise<void> => {
    const cause: unknown = lifetime.signal.reason
    worker.close(
      new RaftError('STOPPED', 'the member has stopped', { cause }),
      new RaftError('STOPPED', 'the member has stopped, so the call had no effect', {
        cause,
        reason: 'no-effect',
      }),
    )
    await thread.terminate()
  }
  return { worker, stopped, thread: { [Symbol.asyncDispose]: terminate } }
}
