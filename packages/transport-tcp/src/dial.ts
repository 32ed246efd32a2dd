/** Connects to a peer and performs the handshake. */
import type { NodeId } from '@coracle/raft-core'
import {
  handshakeError,
  outboundTls,
  peerSocketOptions,
  placeToCall,
  withServerName,
} from '@coracle/raft-core/internal/node'
import { connect as connectPlain, type Socket } from 'node:net'
import { connect as connectSecure } from 'node:tls'
import { Connection } from './connection.ts'
import { MAGIC } from './frame.ts'
import {
  decodeWelcome,
  encodeHello,
  MAX_VERSION,
  MIN_VERSION,
  replyRejection,
  type Purpose,
  type Welcome,
} from './handshake.ts'
import type { Resolved } from './options.ts'

export interface Call {
  readonly peer: NodeId
  readonly address: string
  readonly purpose: Purpose
}

/**
 * Connects to a peer, and resolves once the handshake completes. Rejects with the connection error
 * or the abort reason.
 */
export async function dial(
  options: Resolved,
  call: Call,
  signal: AbortSignal,
): Promise<{ readonly connection: Connection; readonly welcome: Welcome }> {
  signal.throwIfAborted()
  const connection = new Connection(openSocket(options, call.address), options)
  const close = (): void => connection.destroy(signal.reason)
  signal.addEventListener('abort', close)
  try {
    return { connection, welcome: await handshake(connection, options, call) }
  } finally {
    signal.removeEventListener('abort', close)
  }
}

/** Performs a handshake with this node's own id, which a duplicate of the node rejects as such. */
export async function callSelf(
  options: Resolved,
  address: string,
  signal: AbortSignal,
): Promise<void> {
  const { connection } = await dial(
    options,
    { peer: options.id, address, purpose: 'messages' },
    signal,
  )
  connection.destroy(new Error('the probe is complete'))
}

function openSocket(options: Resolved, address: string): Socket {
  const { secure, ...where } = placeToCall(address, options)
  const tls = secure ? options.tls : null
  const defaults = peerSocketOptions(options.handshakeTimeoutMs)
  if (tls === null) return connectPlain({ ...defaults, ...where })
  return connectSecure({ ...defaults, ...withServerName(outboundTls(tls), where), ...where })
}

function handshake(connection: Connection, options: Resolved, call: Call): Promise<Welcome> {
  const { id: from, cluster, incarnation } = options
  const { peer: to, purpose } = call
  const versions = { minVersion: MIN_VERSION, maxVersion: MAX_VERSION }
  connection.write(MAGIC, encodeHello({ cluster, from, to, purpose, incarnation, ...versions }))
  return new Promise((resolve, reject) => {
    connection.onClosed(reject)
    connection.onPayload((payload) => {
      const welcome = decodeWelcome(payload)
      const objection = replyRejection(welcome, cluster, to)
      if (objection !== null) return connection.destroy(handshakeError(objection))
      connection.established(options.maxMessageBytes)
      // Treat data as a protocol error until the caller installs its own payload handler.
      connection.onPayload(() => connection.destroy(new Error('unexpected data')))
      resolve(welcome)
    })
  })
}
