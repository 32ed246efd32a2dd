import { expect, test } from 'vitest'
import type { TransportEvent } from '../../src/logging/trace.ts'
import type { Message } from '../../src/messages.ts'
import { CallerVerifier } from '../../src/transport/caller-verifier.ts'
import { type NetworkTransportOptions, resolveNetworkOptions } from '../../src/transport/options.ts'
import type { PeerTls } from '../../src/transport/tls-options.ts'

const peers = (...ids: string[]) => ids.map((id) => ({ id, address: `${id}.example:1` }))

/** Creates the verifier of node a, in a cluster with b and c. */
function setUp(more: Partial<NetworkTransportOptions<PeerTls>> = {}) {
  const state = {
    nowMs: 0,
    connected: new Set<string>(),
    events: [] as TransportEvent[],
    received: [] as Message[],
  }
  const verifier = new CallerVerifier({
    options: resolveNetworkOptions({
      id: 'a',
      cluster: 'test',
      listen: { host: '127.0.0.1', port: 0 },
      tls: {},
      trace: (event) => state.events.push(event),
      ...more,
    }),
    isConnected: (id) => state.connected.has(id),
    clock: { now: () => state.nowMs },
  })
  verifier.setPeers(peers('a', 'b', 'c'))
  /** Opens a connection. Returns a function that sends a message and reports its delivery. */
  function connect(id: string, host = `${id}.example`) {
    const checkHost = (name: string) => (name === host ? undefined : new Error('wrong host'))
    const handlers = verifier.admit(
      { id, remote: 'remote', checkHost },
      { onMessage: (message) => state.received.push(message), onSnapshot: async () => {} },
    )
    if (handlers instanceof Error) throw handlers
    return (type: Message['type']): boolean => {
      const announces = ['heartbeat', 'pre-vote', 'request-vote', 'moved'].includes(type)
      const message = {
        type,
        from: id,
        ...(announces && { address: `${host}:1`, clusterId: 7 }),
      } as Message
      handlers.onMessage(message)
      return state.received.at(-1) === message
    }
  }
  return { state, verifier, connect }
}

test.each(['heartbeat', 'heartbeat-reply'] as const)(
  'accepts an unknown leader only after handshakeTimeoutMs without a %s',
  (type) => {
    const { state, connect } = setUp()
    connect('b')(type)
    const d = connect('d')
    state.nowMs = 4_999
    expect([d('heartbeat'), d('request-vote')]).toEqual([false, false])
    state.nowMs = 5_000
    expect([d('propose'), d('heartbeat')]).toEqual([false, true])
  },
)

test('the only member of a cluster receives only a probe from an unknown leader', () => {
  const { state, verifier, connect } = setUp()
  verifier.setPeers(peers('a'))
  const d = connect('d')
  expect([d('heartbeat'), d('append-entries')]).toEqual([false, false])
  expect(state.received).toMatchObject([{ type: 'pre-vote', term: 0, lastLog: { index: 0 } }])
})

test('a caller that sent a pre-vote is trusted once it is a member', () => {
  const { verifier, connect } = setUp()
  connect('b')('heartbeat')
  const d = connect('d')
  expect([d('pre-vote'), d('request-vote')]).toEqual([true, false])
  verifier.setPeers(peers('a', 'b', 'c', 'd'))
  expect([d('request-vote'), d('append-entries')]).toEqual([true, true])
})

test('a member may announce a new address only while it is not connected at the old one', () => {
  const { state, connect } = setUp()
  const b = connect('b', 'new.example')
  expect([b('pre-vote'), b('moved'), b('propose')]).toEqual([true, true, false])
  state.connected.add('b')
  expect(b('pre-vote')).toBe(false)
})

test('an open connection stays verified when its id leaves the peers', () => {
  const { verifier, connect } = setUp()
  const b = connect('b')
  b('heartbeat')
  verifier.setPeers(peers('c'))
  expect(b('append-entries')).toBe(true)
})

test('an open connection is verified again when its member moves to another host', () => {
  const { verifier, connect } = setUp()
  const b = connect('b')
  expect(b('propose')).toBe(true)
  verifier.setPeers([...peers('a', 'c'), { id: 'b', address: 'new.example:1' }])
  expect(b('propose')).toBe(false)
})

test('traces one rejection per connection', () => {
  const { state, connect } = setUp()
  const b = connect('b', 'web.example')
  b('propose')
  b('propose')
  expect(state.events).toMatchObject([
    { why: expect.stringContaining('not valid for b.example:1') },
  ])
})

test.each([
  ['http://b.example:1', true],
  ['https://b.example:1', false],
  ['not an address', false],
])('in mixed mode, a certificate for another host than %s is accepted: %s', (address, expected) => {
  const { verifier, connect } = setUp({ mixed: { listen: 'tls' } })
  verifier.setPeers([{ id: 'b', address }])
  expect(connect('b', 'web.example')('propose')).toBe(expected)
})

test.each<[PeerTls, boolean]>([
  [{ rejectUnauthorized: false }, true],
  [{ whenCalling: { rejectUnauthorized: false } }, true],
  [{ whenCalling: { pfx: 'client' } }, true],
  [{ whenCalling: {} }, false],
  [{ whenCalling: { cert: 'client' }, verifyCallerHost: true }, false],
])('with %j, a certificate for another host is accepted: %s', (tls, expected) => {
  expect(setUp({ tls }).connect('b', 'web.example')('propose')).toBe(expected)
})
