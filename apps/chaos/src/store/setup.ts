/** The setup that the store service and the groups service share. */
import { Console } from 'node:console'
import { subscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import type { Closable, Transport } from '@coracle/raft-core'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'
import { addresses, exitWithParent, flags, log } from '../service-support.ts'

export function prepareProcess(): void {
  exitWithParent()
  // `consoleTrace` writes to standard output, but the test keeps only standard error.
  globalThis.console = new Console(process.stderr)
  // The proxies cannot find the sender's ID in gRPC's compressed headers, so report each connection.
  subscribe('net.client.socket', (message) => {
    const { socket } = message as { readonly socket: Socket }
    socket.once('connect', () => {
      const { localPort, remotePort } = socket
      log('opened a connection', { localPort, remotePort })
    })
  })
}

export function createTransport(): Transport & Closable {
  const create = flags['transport'] === 'grpc' ? grpcTransport : tcpTransport
  return create({
    id: String(flags['id']),
    cluster: 'chaos',
    listen: listenerIn('listen-peer-urls'),
  })
}

export function listenerIn(flag: string): { readonly host: string; readonly port: number } {
  const [host = '', port] = addresses(flag).join().split(':')
  return { host, port: Number(port) }
}
