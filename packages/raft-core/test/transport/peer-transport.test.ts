import { expect, test, vi } from 'vitest'
import { resolveNetworkOptions } from '../../src/transport/options.ts'
import { peerTransport, type Wire } from '../../src/transport/peer-transport.ts'
import { Reconnector } from '../../src/transport/reconnector.ts'
import type { PeerTls } from '../../src/transport/tls-options.ts'
import { installSnapshot } from '../support/messages.ts'

async function idle(): Promise<void> {}

test('a peer gets one snapshot transfer at a time, and another after a failed transfer', async () => {
  const listen = { host: '127.0.0.1', port: 0 }
  const options = resolveNetworkOptions<PeerTls>({ id: 'a', cluster: 'test', listen })
  const wire: Wire<PeerTls> = {
    createInbound: () => ({ listen: idle, close: idle }) as never,
    createLink: ({ id, address }, reports) => ({
      reconnector: new Reconnector({ ...reports, peer: id, address, options, call() {} }),
      send() {},
      close() {},
    }),
    sendSnapshot: vi.fn(idle).mockRejectedValueOnce(new Error('the connection was reset')),
    checkTls() {},
  }
  await using transport = peerTransport(options, wire)
  await transport.start({ onMessage() {}, onSnapshot: idle, onUnreachable() {} })
  transport.setPeers([{ id: 'b', address: 'b:1' }])
  const message = installSnapshot({ from: 'a', to: 'b', term: 1, at: [1, 5] })
  const send = () => transport.sendSnapshot(message, vi.fn(), new AbortController())
  await Promise.all([
    expect(send()).rejects.toThrow('the connection was reset'),
    expect(send()).rejects.toThrow('already in progress'),
  ])
  await expect(send()).resolves.toBeUndefined()
})
