import { RaftError, type Transport, type TransportHandlers } from '@coracle/raft-core'

/**
 * Starts the transport before the Raft node exists, so that a new member can receive bootstrap
 * requests. Raft messages are dropped until the node starts. Returns the transport to pass to
 * `startNode`.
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
    ...(transport.maxMessageBytes !== undefined && { maxMessageBytes: transport.maxMessageBytes }),
    async start(handlers) {
      node = handlers
    },
    setPeers: transport.setPeers.bind(transport),
    send: transport.send.bind(transport),
    sendSnapshot: transport.sendSnapshot.bind(transport),
    [Symbol.asyncDispose]: () => transport[Symbol.asyncDispose](),
  }
}
