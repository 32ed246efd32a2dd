import { RaftError, type RaftNode, type ReadOptions, type Waiting } from '@coracle/raft-core'
import { AbortScope, checkCallOptions } from '@coracle/raft-core/internal'
import type { Health } from '../../health.ts'
import { type MemberContext, succeeds } from '../../member/context.ts'
import { LazyStream } from '../../member/lazy-stream.ts'
import { leadOperation } from '../../member/lead.ts'
import type { Member } from '../../member/member.ts'
import { notReady, withDiskProblems } from '../../member/monitor.ts'
import { closeOperations } from '../../member/shutdown.ts'
import type { ToWorker } from '../shared/calls.ts'
import type { SharedValue } from '../shared/shared-value.ts'
import type { Streams } from '../shared/streams.ts'
import type { Approvals } from './approvals.ts'
import { clone } from './cloneable.ts'
import type { Requests } from './requests.ts'
import { type StallDetector, WORKER_STALLED } from './stall-detector.ts'

interface Parts extends Pick<MemberContext, 'settings' | 'lifetime' | 'space'> {
  readonly worker: ToWorker
  readonly requests: Requests
  readonly approvals: Approvals
  readonly stalls: StallDetector
  readonly streams: Streams
  readonly health: SharedValue<Health>
  /** True once the member is known to be stopping. The worker's cleanup ends `lifetime` later. */
  readonly hasFailed: () => boolean
}

/** Creates a main-thread proxy for the member that runs in the worker thread. */
export function remoteMember<Result>(node: RaftNode<Result>, parts: Parts): Member<Result> {
  const { worker, requests, approvals, stalls, settings, lifetime } = parts
  const closing = new AbortController()
  const qualify = (known: Health): Health => {
    const all = withDiskProblems(known, parts)
    if (lifetime.signal.aborted) return notReady(withoutLeader(all), 'this member has stopped')
    if (stalls.isStalled) return notReady(withoutLeader(all), WORKER_STALLED)
    return closing.signal.aborted ? { ...all, isReady: false } : all
  }
  const health = (): Health => {
    const { commitIndex, appliedIndex } = node.status()
    return qualify({ ...parts.health.read(), commitIndex, appliedIndex })
  }
  const leave = async (waiting: Waiting = {}): Promise<void> => {
    if (!node.status().removed)
      await requests.run('operations', waiting, (signal) =>
        approvals.run(waiting, node.status().term, (approval) =>
          worker.call('leave', { approval }, signal),
        ),
      )
    await lifetime.stopped
  }
  return {
    node,
    ...closeOperations(lifetime, closing, {
      hasFailed: parts.hasFailed,
      resign: () => worker.call('retire', null),
      // Ignore errors from this call, because the `stopped` promise also reports them.
      stop: () => {
        worker.call('close', null).catch(() => {})
      },
    }),
    leave,
    remove: (id, waiting = {}) =>
      id === node.id
        ? leave(waiting)
        : requests.run('operations', waiting, (signal) =>
            approvals.run(waiting, node.status().term, (approval) =>
              worker.call('remove', { id: clone('id', id), approval }, signal),
            ),
          ),
    health,
    async fetchHealth(waiting = {}) {
      waiting.signal?.throwIfAborted()
      if (lifetime.signal.aborted || stalls.isStalled) return health()
      try {
        const fetching = requests.run('reads', waiting, () => worker.call('fetchHealth', null))
        // Use a timeout, because a stall that has only just begun is not detected yet.
        const fetched = await lifetime.within(settings.stallMs, fetching)
        return fetched === undefined ? health() : qualify(fetched)
      } catch (error) {
        const isUnavailable = error instanceof RaftError || lifetime.signal.aborted
        if (isUnavailable && !waiting.signal?.aborted) return health()
        throw error
      }
    },
    backup: (options = {}) => new LazyStream((ended) => readBackup(parts, options, ended)),
    lead: leadOperation(node, parts, closing.signal),
    defragment: () => requests.run('operations', {}, () => worker.call('defragment', null)),
  }
}

/** Removes the information that is valid only while the member is in contact with a leader. */
function withoutLeader(health: Health): Health {
  const members = health.members.map((member) => {
    const role = member.role === 'leader' ? 'voter' : member.role
    return { ...member, role, lag: null, silentMs: null }
  })
  return { ...health, leader: null, tolerance: 0, members }
}

async function* readBackup(
  { worker, requests, streams, lifetime }: Parts,
  options: ReadOptions,
  ended: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  checkCallOptions('backup', options)
  const { consistency = 'linearizable' } = options
  using scope = new AbortScope(ended, options.signal)
  const { signal } = scope
  const stream = await requests.run('operations', {}, () =>
    worker.call('backup', clone('consistency', consistency)),
  )
  const close = (): void => lifetime.spawn(succeeds(worker.call('closeStream', stream)))
  signal.addEventListener('abort', close)
  try {
    signal.throwIfAborted()
    for await (const chunk of streams.open(stream)) {
      yield chunk
      signal.throwIfAborted()
    }
  } catch (error) {
    throw signal.aborted ? signal.reason : error
  } finally {
    signal.removeEventListener('abort', close)
    close()
  }
}
