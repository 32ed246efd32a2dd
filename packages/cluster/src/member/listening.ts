import { RaftError, type Transport, type TransportHandlers } from '@coracle/raft-core'

/**
 * Starts the transport before the node exists, because a member with no data must already serve
 * bootstrap requests. Returns a wrapper for `startNode`. Raft messages are dropped until the node
 * starts.
 */
export async function startListening(transport: Transport): Promise<Transport> {
  let node: TransportHandlers | null = null
  await transport.start({
    acceptsReordering: true,
    onMessage: (message) => node?.onMessage(message),
    onUnreachable: (peer) => node?.onUnreachable(peer),
    onDown: (peer) => node?.onDown?.(peer),
    onUp: (peer) => node?.onUp?.(peer),
    onSnapshot: (message, open) =>
      node?.onSnapshot(message, open) ??
      Promise.reject(new RaftError('UNAVAILABLE', 'the node has not started yet')),
  })
  return {
    async start(handlers) {
      node = handlers
    },
    setPeers: transport.setPeers.bind(transport),
    send: transport.send.bind(transport),
    sendSnapshot: transport.sendSnapshot.bind(transport),
    [Symbol.asyncDispose]: () => transport[Symbol.asyncDispose](),
  }
}
