/** Carries small one-way messages of another package over the Raft transport. */
import { type NodeId, type Transport, wrapHandlers, wrapTransport } from '@coracle/raft-core'

/** A message on the channel. */
export interface PeerMessage {
  /** The recipient of an outgoing message, or the sender of an incoming one. */
  readonly peer: NodeId
  /** Must not be changed after it is sent. */
  readonly data: Uint8Array
}

/** Sends or receives one message. */
export type PeerHandler = (message: PeerMessage) => void

/**
 * Receives the function that sends a message, and returns the handler for incoming messages. Like
 * Raft messages, they can be lost, duplicated or reordered.
 */
export type OpenChannel = (send: PeerHandler) => PeerHandler

/** An empty batch of proposals, which has no effect on a member without a channel. */
const ENVELOPE = { type: 'propose', term: 0, id: 0, commands: [], urgent: true } as const

export function withChannel(transport: Transport, self: NodeId, open?: OpenChannel): Transport {
  if (open === undefined) return transport
  const receive = open(({ peer, data }) =>
    transport.send({ ...ENVELOPE, from: self, to: peer, groups: data }),
  )
  return wrapTransport(transport, {
    start: (handlers) =>
      transport.start(
        wrapHandlers(handlers, {
          onMessage: (message) =>
            message.type === 'propose' && message.groups !== undefined
              ? receive({ peer: message.from, data: message.groups })
              : handlers.onMessage(message),
        }),
      ),
  })
}
