/** Watches keys for calls that wait for a change. */
import type { WatchEvent, WatchRequest } from '@coracle/kv-state-machine'
import type { Call } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import * as errors from '../../protocol/errors.ts'
import type { EtcdError } from '../../protocol/errors.ts'

/**
 * Yields watch events from `startRevision`, with backpressure. Throws an EtcdError if the call is
 * cancelled, the server stops or the revision is compacted. If the client set `hasleader`, it also
 * throws when the cluster loses its leader.
 */
export async function* watchKeys(
  context: ServiceContext,
  call: Call,
  request: Pick<WatchRequest, 'key' | 'rangeEnd' | 'startRevision'>,
): AsyncGenerator<WatchEvent, never, undefined> {
  const { stateMachine, environment } = context.options
  const received: WatchEvent[] = []
  const endListeners: (() => void)[] = []
  const failures: EtcdError[] = []
  let wake = (): void => {}
  const fail = (error: EtcdError): void => {
    failures.push(error)
    wake()
  }
  using stream = stateMachine.watchStream({ schedule: (turn) => environment.schedule(turn) })
  stream.watch(request, {
    events(batch) {
      received.push(...batch.events)
      stream.pause()
      wake()
    },
    compacted: () => fail(errors.compacted),
    failed: (error) => fail(errors.retryable(error)),
  })
  call.onceOver(() => fail(errors.canceled))
  context.streams.add({
    metadata: (name) => call.metadata(name),
    end: fail,
    onceOver: (listener) => endListeners.push(listener),
  })
  try {
    for (;;) {
      for (const event of received.splice(0)) yield event
      if (failures[0] !== undefined) throw failures[0]
      const woken = new Promise<void>((resolve) => {
        wake = resolve
      })
      stream.resume()
      await woken
    }
  } finally {
    for (const listener of endListeners) listener()
  }
}
