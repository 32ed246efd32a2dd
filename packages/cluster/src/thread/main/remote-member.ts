import { RaftError, type RaftNode, type ReadOptions, type Waiting } from '@coracle/raft-core'
import type { Health } from '../../health.ts'
import { type MemberContext, succeeds } from '../../member/context.ts'
import { LazyStream } from '../../member/lazy-stream.ts'
import { leadOperation } from '../../member/lead.ts'
import type { RunningMember } from '../../member/member.ts'
import { notReady, withShortages } from '../../member/monitor.ts'
import { closeOperations } from '../../member/shutdown.ts'
import type { TimedHealth, ToWorker } from '../shared/calls.ts'
import type { SharedValue } from '../shared/shared-value.ts'
import type { Streams } from '../shared/streams.ts'
import { clone } from './cloneable.ts'
import type { Requests } from './requests.ts'

interface Parts extends Pick<MemberContext, 'settings' | 'lifetime' | 'space'> {
  readonly worker: ToWorker
  readonly requests: Requests
  readonly streams: Streams
  readonly health: SharedValue<TimedHealth>
}

/** Creates a main-thread proxy for the member that runs in the worker thread. */
export function remoteMember<Result>(node: RaftNode<Result>, parts: Parts): RunningMember<Result> {
  const { worker, requests, settings, lifetime, space } = parts
  const closing = new AbortController()
  const isUnresponsive = (): boolean =>
    (process.uptime() - parts.health.read().uptime) * 1_000 > settings.stallMs
  const qualify = (known: Health): Health => {
    const all = withShortages(known, space)
    if (lifetime.signal.aborted)
      return notReady({ ...all, leader: null, tolerance: 0 }, 'this member has stopped')
    if (isUnresponsive()) return notReady(all, 'the Raft worker thread is unresponsive')
    return closing.signal.aborted ? { ...all, isReady: false } : all
  }
  const health = (): Health => {
    const { commitIndex, appliedIndex } = node.status()
    return qualify({ ...parts.health.read().health, commitIndex, appliedIndex })
  }
  const leave = async (waiting: Waiting = {}): Promise<void> => {
    if (!node.status().removed)
      await requests.run('operations', waiting, (signal) => worker.call('leave', null, signal))
    await lifetime.stopped
  }
  return {
    node,
    ...closeOperations(lifetime, closing, {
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
            worker.call('remove', clone('id', id), signal),
          ),
    health,
    async fetchHealth(waiting = {}) {
      waiting.signal?.throwIfAborted()
      if (lifetime.signal.aborted || isUnresponsive()) return health()
      try {
        const fetching = requests.run('reads', waiting, () => worker.call('fetchHealth', null))
        // Use a timeout, because `isUnresponsive` does not detect a worker that has only just
        // stalled.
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
  }
}

async function* readBackup(
  { worker, requests, streams, lifetime }: Parts,
  options: ReadOptions,
  ended: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  const { consistency = 'linearizable' } = options
  const signal = options.signal ? AbortSignal.any([ended, options.signal]) : ended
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
