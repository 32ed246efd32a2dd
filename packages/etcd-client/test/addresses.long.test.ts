/**
 * Failover between a host name's addresses, using mocked DNS and servers on several loopback
 * addresses.
 */
import dns from 'node:dns'
import { once } from 'node:events'
import { createServer as createHttp2Server } from 'node:http2'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { etcdClient, type EtcdClientOptions } from '../src/index.ts'
import { framed } from '../src/network/framing.ts'

type Kind = 'serves' | 'hangs' | 'has no leader' | 'is down' | 'hangs up'

const GRPC = { ':status': 200, 'content-type': 'application/grpc' }
const NO_LEADER = { ...GRPC, 'grpc-status': '14', 'grpc-message': 'etcdserver: no leader' }

beforeEach(({ skip }) => skip(process.platform === 'darwin', 'macOS has one loopback address'))

/**
 * Member `i` listens on 127.0.1.`i + 1`. The current value of `kinds[i]` controls its behaviour.
 */
async function startMembers(kinds: Kind[], options: EtcdClientOptions = {}, lookupMs = 0) {
  const addresses = kinds.map((_, i) => ({ address: `127.0.1.${i + 1}`, family: 4 }))
  const asked: number[] = []
  const sockets: Socket[] = []
  let port = 0
  for (const [i, { address }] of addresses.entries()) {
    if (kinds[i] === 'is down') continue
    const member = createHttp2Server().on('stream', (stream) => {
      asked.push(i)
      stream.on('error', () => {}).resume()
      if (kinds[i] === 'has no leader') return stream.respond(NO_LEADER, { endStream: true })
      stream.respond(GRPC, { waitForTrailers: true })
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }))
      stream.end(framed(new Uint8Array()))
    })
    const server = createServer((socket) => {
      sockets.push(socket.on('error', () => {}))
      if (kinds[i] === 'hangs up') socket.end()
      else if (kinds[i] !== 'hangs') member.emit('connection', socket)
    })
    await once(server.listen(port, address), 'listening')
    port = (server.address() as AddressInfo).port
    onTestFinished(() => void server.close())
  }
  const lookup = vi
    .spyOn(dns, 'lookup')
    .mockImplementation(((
      _host: string,
      _options: object,
      respond: (error: null, found: object) => void,
    ) => setTimeout(() => respond(null, [...addresses]), lookupMs)) as never)
  const etcd = etcdClient({ endpoints: `members.test:${port}`, connectTimeoutMs: 200, ...options })
  onTestFinished(async () => {
    await etcd.close()
    lookup.mockRestore()
    for (const socket of sockets) socket.destroy()
  })
  return { etcd, addresses, asked }
}

test.each<Kind>(['hangs', 'has no leader', 'is down'])(
  'fails over to the third address if each of the first two %s',
  async (kind) => {
    const { etcd, asked } = await startMembers([kind, kind, 'serves'])
    await etcd.put('k', '')
    expect(asked.at(-1)).toBe(2)
  },
)

test('dials the next address before the connection to an unresponsive address times out', async () => {
  const { etcd, asked } = await startMembers(['hangs', 'serves'], { connectTimeoutMs: 600_000 })
  await etcd.put('k', '')
  expect(asked).toEqual([1])
})

test.each<Kind>(['hangs', 'hangs up'])(
  'dials the other addresses if the lookup is slow and the first address %s',
  async (kind) => {
    const options = { connectTimeoutMs: 600_000, waitForReady: false }
    const { etcd, asked } = await startMembers([kind, 'hangs up', 'serves'], options, 300)
    await etcd.put('k', '')
    expect(asked).toEqual([2])
  },
)

test('retries a failed address last, regardless of DNS result order', async () => {
  const kinds: Kind[] = ['has no leader', 'serves', 'has no leader']
  const trace = (): void => void addresses.reverse()
  const { etcd, addresses, asked } = await startMembers(kinds, { trace, connectTimeoutMs: 30_000 })
  await etcd.put('k', '')
  kinds.splice(0, 2, 'serves', 'has no leader')
  await etcd.put('k', '')
  expect(asked).toEqual([0, 2, 1, 1, 2, 0])
})

test('a fail-fast call tries every address, including previously failed addresses', async () => {
  const kinds: Kind[] = ['has no leader', 'is down']
  const trace = (): void => void (kinds[0] = 'serves')
  const options = { trace, waitForReady: false, connectTimeoutMs: 30_000 }
  const { etcd, asked } = await startMembers(kinds, options)
  await etcd.put('k', '')
  expect(asked).toEqual([0, 0])
})

test('lists every address in the connection error', async () => {
  const { etcd } = await startMembers(['hangs up', 'hangs up'], {
    waitForReady: false,
    connectTimeoutMs: 30_000,
  })
  await expect(etcd.put('k', '')).rejects.toThrow(/at 127.0.1.1 \(.* at 127.0.1.2 \(/)
})

test('reports the error of each address that does not accept the connection', async () => {
  const options = { waitForReady: false, connectTimeoutMs: 30_000 }
  const { etcd, addresses } = await startMembers(['serves', 'is down', 'is down'], options)
  addresses.shift()
  await expect(etcd.put('k', '')).rejects.toThrow(
    /connect E\w+ 127.0.1.2:\d+; connect E\w+ 127.0.1.3:/,
  )
})
