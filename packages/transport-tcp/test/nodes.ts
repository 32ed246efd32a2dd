/** Test helpers: nodes that record their messages and events, and raw TCP clients. */
import { type StartNode, startTestNode } from '@coracle/test-transport'
import { connect, type Socket } from 'node:net'
import { onTestFinished } from 'vitest'
import { FRAME_HEADER_BYTES, MAGIC, encodeFrame } from '../src/frame.ts'
import { encodeHello, type Purpose } from '../src/handshake.ts'
import { tcpTransport, type TcpTransportOptions } from '../src/index.ts'

export const startNode: StartNode<TcpTransportOptions> = (id, options) =>
  startTestNode(tcpTransport, id, options)

export interface Caller {
  readonly socket: Socket
  readonly closed: Promise<void>
}

/** Opens a raw TCP connection. */
export function call(port: number): Caller {
  const socket = connect({ host: '127.0.0.1', port })
  socket.on('error', () => {})
  onTestFinished(() => {
    socket.destroy()
  })
  const closed = new Promise<void>((resolve) => socket.on('close', () => resolve()))
  return { socket, closed }
}

export function hello(over: Partial<Parameters<typeof encodeHello>[0]> = {}): Uint8Array {
  const purpose: Purpose = 'messages'
  const fields = { cluster: 'test', from: 'x', to: 'b', purpose, minVersion: 1, maxVersion: 1 }
  return new Uint8Array([...MAGIC, ...encodeHello({ ...fields, ...over })])
}

export function framed(payload: Uint8Array): Uint8Array {
  const frame = new Uint8Array(FRAME_HEADER_BYTES + payload.length)
  frame.set(payload, FRAME_HEADER_BYTES)
  return encodeFrame(frame)
}
