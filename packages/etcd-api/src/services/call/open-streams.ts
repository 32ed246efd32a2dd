/**
 * Tracks long-lived streams, so that they can be closed on shutdown. Streams opened with
 * `hasleader` metadata are also closed when the cluster has no leader.
 */
import type { Environment } from '@coracle/raft-core'
import * as errors from '../../protocol/errors.ts'
import type { EtcdError } from '../../protocol/errors.ts'
import type { Call } from './call.ts'
import type { Leadership } from './leadership.ts'

interface OpenStream extends Pick<Call, 'metadata' | 'onceOver'> {
  end(error: EtcdError): void
}

export interface OpenStreams extends Disposable {
  /** Registers a stream to be closed on shutdown or leader loss. */
  add(stream: OpenStream): void
  /** Closes all current and future streams with "etcdserver: server stopped". */
  endAll(): void
}

/**
 * As in etcd, streams that require a leader are closed after this many election timeouts without
 * one.
 */
const MAX_CHECKS_WITHOUT_LEADER = 3

export function openStreams(
  leadership: Leadership,
  environment: Environment,
  electionTimeoutMs: number,
): OpenStreams {
  const all = new Set<OpenStream>()
  const requiringLeader = new Set<OpenStream>()
  let isStopped = false
  let checksWithoutLeader = 0
  const stopChecking = environment.every(electionTimeoutMs, () => {
    checksWithoutLeader = leadership.leader === null ? checksWithoutLeader + 1 : 0
    if (checksWithoutLeader >= MAX_CHECKS_WITHOUT_LEADER) end(requiringLeader, errors.noLeader)
  })
  const streams: OpenStreams = {
    add(stream) {
      if (isStopped) {
        stream.end(errors.stopped)
        return
      }
      all.add(stream)
      if (stream.metadata('hasleader') === 'true') requiringLeader.add(stream)
      stream.onceOver(() => {
        all.delete(stream)
        requiringLeader.delete(stream)
      })
    },
    endAll() {
      isStopped = true
      stopChecking()
      requiringLeader.clear()
      end(all, errors.stopped)
    },
    [Symbol.dispose]: () => streams.endAll(),
  }
  return streams
}

function end(streams: Set<OpenStream>, error: EtcdError): void {
  const ending = [...streams]
  streams.clear()
  for (const stream of ending) stream.end(error)
}
