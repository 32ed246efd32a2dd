/** Worker-side replacements for the options that contain callbacks. */
import { type Storage, wrapStorage } from '@coracle/raft-core'
import type { DiskSpace } from '@coracle/storage-file/internal'
import type { Network } from '../../network/network.ts'
import type { OpenChannel } from '../../network/peer-channel.ts'
import type { StorageWrite } from '../../options.ts'
import type { ToMain } from '../shared/calls.ts'

const MAX_PEER_REQUESTS = 256
const MAX_PEER_MESSAGES = 4_096

/**
 * Notifies the main thread when a Raft log write fails because the disk is full or file descriptors
 * are exhausted. The main thread tracks these errors for both the Raft log and the state machine.
 */
export function remoteSpace(main: ToMain): DiskSpace {
  const disposed = new AbortController()
  let lastId = 0
  return {
    signal: disposed.signal,
    isFull: () => false,
    warnings: () => [],
    onFull(error) {
      const id = ++lastId
      main.notify('beginShortage', { id, error: main.errors.encode(error) })
      return () => main.notify('endShortage', id)
    },
    [Symbol.dispose]() {
      main.notify('disposeSpace', null)
      disposed.abort()
    },
  }
}

/**
 * Routes incoming peer requests. Cluster management requests (JSON) are handled in the worker. All
 * other requests are forwarded to the main thread.
 */
export function shareNetwork(network: Network, main: ToMain, now: () => number): Network {
  let pending = 0
  const passOn = async (text: string): Promise<string> => {
    if (pending >= MAX_PEER_REQUESTS)
      throw new Error('the request was not executed, because the main thread is busy: retry later')
    pending += 1
    return await main.call('replyToPeer', text).finally(() => (pending -= 1))
  }
  return {
    attach({ reply, ...endpoint }) {
      const port = network.attach({
        ...endpoint,
        reply: (text) => (text.startsWith('{') ? reply(text) : passOn(text)),
      })
      main.serve({
        requestPeer({ address, text, atMs }) {
          if (now() - atMs < endpoint.timeoutMs) return port.request(address, text)
          throw new Error('the request was not sent, because the Raft worker thread was blocked')
        },
      })
      main.notify('attach', endpoint)
      return port
    },
  }
}

/** Connects the peer channel to the main thread. While that is blocked, excess messages are dropped. */
export function shareChannel(main: ToMain): OpenChannel {
  let pending = 0
  const release = (): number => (pending -= 1)
  return (send) => {
    main.serve({ toPeer: send })
    return ({ peer, data }) => {
      if (pending >= MAX_PEER_MESSAGES) return
      pending += 1
      // Without a copy, the whole receive buffer behind the view would be cloned.
      main.call('fromPeer', { peer, data: new Uint8Array(data) }).then(release, release)
    }
  }
}

export function timeWrites(
  storage: Storage,
  now: () => number,
  onWrite: (write: StorageWrite) => void,
): Storage {
  return wrapStorage(storage, {
    append(batch) {
      const startedAt = now()
      const bytes = batch.entries.reduce((sum, { data }) => sum + data.length, 0)
      const report = (): undefined => {
        onWrite({ ms: now() - startedAt, bytes })
      }
      return storage.append(batch)?.then(report) ?? report()
    },
  })
}

/**
 * Converts Uint8Arrays in the options back to Buffers after structured cloning. Certificates must
 * be Buffers, so that `toString` returns their PEM text.
 */
export function restoreBuffers<Value>(value: Value): Value {
  if (value instanceof Uint8Array) return Buffer.from(value) as Value
  if (typeof value === 'object' && value !== null)
    for (const [key, inner] of Object.entries(value)) Reflect.set(value, key, restoreBuffers(inner))
  return value
}
