/**
 * Lets the worker thread invoke callback options, such as `log` and `trace`, on the main thread.
 */
import type { Log } from '@coracle/raft-core/log'
import type { DiskSpace } from '@coracle/storage-file/internal'
import { noNetwork } from '../../network/in-process.ts'
import type { Network } from '../../network/network.ts'
import type { MemberOptions } from '../../options.ts'
import type { ToWorker } from '../shared/calls.ts'
import type { SharedValue } from '../shared/shared-value.ts'
import type { Requests } from './requests.ts'

export function serveEvents(
  worker: ToWorker,
  { trace, onWrite }: MemberOptions<unknown>,
  log: Log,
): void {
  worker.serve({
    ping() {},
    events(events) {
      for (const [kind, event, cause] of events)
        if (kind === 'log') log(event)
        else if (kind === 'write') onWrite?.(event)
        else trace?.({ ...event, ...(cause && { cause: worker.errors.decode(cause) }) })
    },
  })
}

export function serveSpace(worker: ToWorker, space: DiskSpace): void {
  const shortages = new Map<number, () => void>()
  worker.serve({
    beginShortage: ({ id, error }) => {
      shortages.set(id, space.onFull(worker.errors.decode(error)))
    },
    endShortage(id) {
      shortages.get(id)?.()
      shortages.delete(id)
    },
    disposeSpace: () => space[Symbol.dispose](),
  })
}

/**
 * Supports the `wrapNetwork` option on the main thread. The wrapper can send and receive peer
 * requests through the worker thread, but has no access to Raft messages.
 */
export function serveNetwork(
  worker: ToWorker,
  requests: Requests,
  heartbeat: SharedValue<number>,
  wrapNetwork: (network: Network) => Network,
): void {
  const network = wrapNetwork({
    attach(endpoint) {
      worker.serve({ replyToPeer: (text) => endpoint.reply(text) })
      return {
        ...noNetwork().attach(endpoint),
        request: (address, text) =>
          requests.run('operations', {}, () =>
            worker.call('requestPeer', { address, text, atMs: heartbeat.read() }),
          ),
      }
    },
  })
  const reply = (): Promise<string> => Promise.reject(new TypeError('the request is not JSON'))
  worker.serve({
    attach: (endpoint) => {
      network.attach({ ...endpoint, reply })
    },
  })
}
