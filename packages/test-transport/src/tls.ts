import { createServer } from 'node:http'
import { get } from 'node:https'
import { connect } from 'node:net'
import type { DetailedPeerCertificate, PeerCertificate } from 'node:tls'
import { until } from '@coracle/tooling-test-support'
import { inherited } from '@coracle/tooling-test-support/options'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { expect, onTestFinished, test, vi } from 'vitest'
import { certify, resumesSession } from '@coracle/tooling-test-support/certificates'
import { refusals, type StartNode, vacantAddress } from './nodes.ts'

const identity = certify('b', '127.0.0.1')
const tls = { ...identity, ca: identity.cert }

/** `absentServerName` is the server name that a node sees if its caller has no host name to send. */
export function testTls(startNode: StartNode, absentServerName: string | false): void {
  test('traces an aborted TLS handshake with the remote address and the explain() message', async () => {
    const explain = ({ message }: Error): string => `${message}: it does not trust b`
    const node = await startNode('b', { tls: { ...tls, explain } })
    const distrusting = { ...identity, ca: certify('somebody else', '127.0.0.1').cert }
    const caller = await startNode('a', { tls: distrusting })
    caller.transport.setPeers([{ id: 'b', address: node.address }])
    await until(() => refusals(node).length > 0)
    expect(node.events).toContainEqual({
      type: 'connection-refused',
      remote: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
      why: 'TLS failed: socket hang up: it does not trust b',
    })
  })

  test('does not evict an established TLS peer at the connection limit', async () => {
    const node = await startNode('b', { tls, maxConnections: 1 })
    const peer = await startNode('a', { tls })
    peer.transport.setPeers([{ id: 'b', address: node.address }])
    await until(() => peer.events.length > 0)
    await new Promise((resolve) =>
      connect(node.port, '127.0.0.1')
        .on('error', () => {})
        .once('close', resolve),
    )
    expect(refusals(node)).toContain('the limit of 1 connections is reached')
    expect(peer.events).toMatchObject([{ type: 'peer-connected' }])
  })

  test.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'a %s session cannot be resumed, which would skip the check of its certificate',
    async (maxVersion) => {
      const node = await startNode('b', { tls })
      expect(await resumesSession(node.port, { ...tls, maxVersion })).toBe(false)
      node.transport.renewTls(tls)
      expect(await resumesSession(node.port, { ...tls, maxVersion })).toBe(false)
    },
  )

  test('a TLS port also serves HTTP', async () => {
    const server = createServer((_request, response) => response.end('hello'))
    const node = await startNode('b', {
      tls,
      onHttp: (socket) => server.emit('connection', socket),
    })
    const [host = '', port = ''] = node.address.split(':')
    const answer = await new Promise<string>((resolve, reject) => {
      get({ host, port, ...tls, agent: false }, (response) => {
        response.on('data', (chunk: Uint8Array) => resolve(new TextDecoder().decode(chunk)))
      }).on('error', reject)
    })
    expect(answer).toBe('hello')
    server.closeAllConnections()
  })

  test.each([
    [{}, 'peer-unreachable'],
    [{ rejectUnauthorized: false }, 'peer-connected'],
  ])(
    'with %j and NODE_TLS_REJECT_UNAUTHORIZED=0, an untrusted certificate results in %s',
    async (option, type) => {
      using _ = captureWarnings(/NODE_TLS_REJECT_UNAUTHORIZED/)
      vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0')
      onTestFinished(() => void vi.unstubAllEnvs())
      const stranger = await startNode('b', {
        tls: { ...tls, ...certify('stranger', '127.0.0.1') },
      })
      const caller = await startNode('a', { tls: { ...tls, ...option } })
      caller.transport.setPeers([{ id: 'b', address: stranger.address }])
      await until(() => caller.events.length > 0)
      expect(caller.events[0]).toMatchObject({ type })
    },
  )

  test("checkServerIdentity receives the issuers of a caller's certificate", async () => {
    const issuers: unknown[] = []
    const checkServerIdentity = (_host: string, certificate: PeerCertificate): undefined => {
      issuers.push((certificate as DetailedPeerCertificate).issuerCertificate.subject.CN)
    }
    const node = await startNode('b', { tls: { ...tls, checkServerIdentity } })
    node.transport.setPeers([{ id: 'a', address: await vacantAddress() }])
    const caller = await startNode('a', { tls })
    caller.transport.setPeers([{ id: 'b', address: node.address }])
    await until(() => {
      caller.transport.send({ type: 'timeout-now', from: 'a', to: 'b', term: 1 })
      return node.received.length + refusals(node).length > 0
    })
    expect(issuers).toEqual(['b'])
  })

  test('with requestCert: false, a caller needs no certificate', async () => {
    const node = await startNode('b', { tls: { ...tls, requestCert: false } })
    node.transport.setPeers([{ id: 'a', address: await vacantAddress() }])
    const caller = await startNode('a', { tls })
    caller.transport.setPeers([{ id: 'b', address: node.address }])
    await until(() => {
      caller.transport.send({ type: 'timeout-now', from: 'a', to: 'b', term: 1 })
      return node.received.length + refusals(node).length > 0
    })
    expect(refusals(node)).toEqual([])
  })

  test.each([undefined, null, 0, 'false', ['orders']])(
    'a checkCaller that resolves to %j rejects the caller',
    async (result) => {
      const node = await startNode('b', {
        tls: { ...tls, checkCaller: async () => result as never },
      })
      const caller = await startNode('a', { tls })
      caller.transport.setPeers([{ id: 'b', address: node.address }])
      await until(() => caller.events.length > 0)
      expect(caller.events[0]).toMatchObject({ type: 'peer-unreachable' })
      expect(refusals(node)[0]).toContain('checkCaller must return true')
    },
  )

  test('a listener on all interfaces needs tls with ca, or insecure', async () => {
    const listen = { host: '0.0.0.0', port: 0 }
    await expect(startNode('b', { listen })).rejects.toThrow('set tls')
    await expect(startNode('b', { listen, tls: identity })).rejects.toThrow('set tls.ca')
    const onWarning = vi.fn<() => void>()
    await startNode('b', { listen, tls, onWarning })
    await startNode('b', { listen, insecure: true, onWarning })
    expect(onWarning).not.toHaveBeenCalledWith(
      expect.stringContaining('insecure'),
      expect.anything(),
    )
  })

  test.each(['requestCert', 'rejectUnauthorized'])(
    'renewTls rejects enabling %s, which the listener would ignore',
    async (name) => {
      const lax = await startNode('b', { tls: { ...tls, [name]: false } })
      expect(() => lax.transport.renewTls({ [name]: true })).toThrow('only by a restart')
      expect(() => lax.transport.renewTls(tls)).not.toThrow()
    },
  )

  test('renewTls rejects a checkCaller that is not a function', async () => {
    const { transport } = await startNode('b', { tls })
    expect(() => transport.renewTls({ checkCaller: true as never })).toThrow(/checkCaller/)
  })

  test('an inherited checkCaller still rejects a caller after renewTls', async () => {
    const guarded = inherited({ ...tls, checkCaller: () => Promise.reject(new Error('forbidden')) })
    const node = await startNode('b', { tls: guarded })
    node.transport.renewTls(identity)
    const caller = await startNode('a', { tls })
    caller.transport.setPeers([{ id: 'b', address: node.address }])
    await until(() => caller.events.length > 0)
    expect(caller.events[0]).toMatchObject({ type: 'peer-unreachable' })
  })

  test('renewTls rejects a client certificate with the wrong key', async () => {
    const { transport } = await startNode('b', { tls })
    const whenCalling = { ...identity, key: certify('other', '127.0.0.1').key }
    expect(() => transport.renewTls({ whenCalling })).toThrow(/mismatch/)
  })

  test('allowPartialTrustChain still applies to callers after renewTls', async () => {
    const leaf = certify('b', '127.0.0.1', 'an untrusted CA')
    const partial = { ...leaf, ca: leaf.cert, allowPartialTrustChain: true }
    const node = await startNode('b', { tls: partial })
    node.transport.renewTls(leaf)
    const caller = await startNode('a', { tls: partial })
    caller.transport.setPeers([{ id: 'b', address: node.address }])
    await until(() => caller.events.length > 0)
    expect(caller.events[0]).toMatchObject({ type: 'peer-connected' })
  })

  test('exceptions in checkServerIdentity and explain fail only the connection', async () => {
    const fail = (): never => {
      throw new Error('bug')
    }
    using warnings = captureWarnings(/the explain callback/)
    const node = await startNode('b', { tls: { ...tls, explain: fail } })
    const caller = await startNode('a', { tls: { ...tls, checkServerIdentity: fail } })
    caller.transport.setPeers([{ id: 'b', address: node.address }])
    await until(() => caller.events.length > 0)
    expect(caller.events[0]).toMatchObject({ why: expect.stringContaining('bug') })
    await fetch(`http://${node.address}/`).catch(() => {})
    await until(() => warnings.messages.length > 0)
    expect(warnings.messages[0]).toBe('the explain callback failed: Error: bug')
  })

  test('an exception in onHttp closes only that connection', async () => {
    using warnings = captureWarnings(/the onHttp callback/)
    const node = await startNode('b', {
      onHttp() {
        throw new Error('bug')
      },
    })
    await expect(fetch(`http://${node.address}/`)).rejects.toThrow('fetch failed')
    expect(warnings.messages[0]).toBe('the onHttp callback failed: Error: bug')
  })

  test.for([
    { host: 'localhost', named: {}, sent: 'localhost', verified: 'localhost' },
    { host: '127.0.0.1', named: {}, sent: absentServerName, verified: '127.0.0.1' },
    { host: '127.0.0.1', named: { servername: 'b.test.' }, sent: 'b.test', verified: 'b.test.' },
    { host: 'localhost', named: { servername: '::2' }, sent: absentServerName, verified: '::2' },
    { host: 'localhost', named: { servername: '' }, sent: absentServerName, verified: 'localhost' },
  ])('the server name for $host with $named is $sent', async ({ host, named, ...expected }) => {
    const names: { sent?: unknown; verified?: string } = {}
    const node = await startNode('b', {
      tls: {
        ...tls,
        checkCaller({ servername }) {
          names.sent = servername
          return true
        },
      },
    })
    const peer = await startNode('a', {
      tls: { ...tls, ...named, checkServerIdentity: (name) => void (names.verified = name) },
    })
    peer.transport.setPeers([{ id: 'b', address: `${host}:${node.port}` }])
    await until(() => peer.events.length > 0)
    expect(names).toEqual(expected)
  })

  test('a caller without a certificate is rejected', async () => {
    using _ = captureWarnings(/tls needs key and cert/)
    const node = await startNode('b', { tls })
    const caller = await startNode('a', { tls: { ca: tls.ca } })
    caller.transport.setPeers([{ id: 'b', address: node.address }])
    await until(() => caller.events.length > 0 && refusals(node).length > 0)
    expect(caller.events[0]).toMatchObject({ type: 'peer-unreachable' })
  })
}
