/** Tests for how a network transport verifies callers, and keeps doing so after `renewTls`. */
import type { Message } from '../messages.ts'
import { check } from './check.ts'
import type {
  NetworkNode,
  NetworkTest,
  NetworkTransportConformance,
  SuiteTls,
} from './network-nodes.ts'
import { eventually, heartbeat, rejection } from './transport-cluster.ts'
import { collect, each, neverAborted, snapshotMessage } from './transport-streams.ts'

/** The host of the `elsewhere` certificate. No test node listens there or connects from there. */
export const OTHER_HOST = '127.0.0.2'

export interface CallerSetup extends Pick<
  NetworkTransportConformance,
  'vacantAddress' | 'vacantPath'
> {
  readonly unixSocketTest: NetworkTest
  /** Trusted certificates. `a` and `b` are valid for 127.0.0.1, and `elsewhere` for `OTHER_HOST`. */
  readonly tls: Readonly<Record<'a' | 'b' | 'elsewhere', SuiteTls>>
}

export function callerVerificationTests(test: NetworkTest, setup: CallerSetup): void {
  memberTests(test, setup)
  identityTests(test, setup)
  changeTests(test, setup)
  unknownCallerTests(test, setup)
  checkCallerTests(test, setup)
  omittedOptionTests(test, setup)
}

function memberTests(test: NetworkTest, { tls, vacantAddress }: CallerSetup): void {
  test('rejects a caller whose certificate is not valid for its address', async (nodes) => {
    const b = await nodes.start('b', { tls: tls.b })
    b.setPeers({ id: 'a', address: await vacantAddress() })
    await checkRejected(await nodes.start('a', { tls: tls.elsewhere }), b)
  })

  test('rejects log entries from a caller with a certificate for another host', async (nodes) => {
    const b = await nodes.start('b', { tls: tls.b }, { acceptsReordering: true })
    b.setPeers({ id: 'a', address: await vacantAddress() })
    const a = await nodes.start('a', { tls: tls.elsewhere })
    const log = { prevLog: { index: 0, term: 0 }, entries: [], commitIndex: 0, round: 1 }
    await checkRejected(a, b, { type: 'append-entries', from: 'a', to: 'b', term: 1, ...log })
  })

  test('rejects a snapshot from a caller with a certificate for another host', async (nodes) => {
    const b = await nodes.start('b', { tls: tls.b })
    b.setPeers({ id: 'a', address: await vacantAddress() })
    const a = await nodes.start('a', { tls: tls.elsewhere })
    a.setPeers(b)
    collect(b)
    const open = async () => ({ offset: 0, chunks: each([Uint8Array.of(1)]) })
    await rejection('sending', a.transport.sendSnapshot(snapshotMessage(), open, neverAborted()))
  })

  test('a caller for another host cannot replace a connected member', async (nodes) => {
    const a = await nodes.start('a', { tls: tls.a })
    const b = await nodes.start('b', { tls: tls.b })
    b.setPeers(a)
    await b.reaches(a)
    const impostor = await nodes.start('a', { tls: tls.elsewhere })
    const why = await impostor.connectionError(b)
    check(why.includes(`not valid for ${a.address}`), `the error lacks the reason: ${why}`)
  })
}

function identityTests(test: NetworkTest, setup: CallerSetup): void {
  const { tls, vacantAddress, vacantPath, unixSocketTest } = setup
  test('a caller may match any of its addresses, whatever its source address', async (nodes) => {
    const b = await nodes.start('b', { tls: tls.b })
    const address = await vacantAddress()
    b.setPeers({ id: 'a', address: `${address},${atOtherHost(address)}` })
    await checkAccepted(await nodes.start('a', { tls: tls.elsewhere }), b)
  })

  unixSocketTest(
    'checkServerIdentity verifies callers, with "localhost" for a Unix socket',
    async (nodes) => {
      const checkServerIdentity = (host: string): Error | undefined =>
        host === 'localhost' ? undefined : new Error('not a member')
      const b = await nodes.start('b', { tls: { ...tls.b, checkServerIdentity } })
      const a = await nodes.start('a', { tls: tls.a })
      b.setPeers({ id: 'a', address: await vacantAddress() })
      await checkRejected(a, b)
      b.setPeers({ id: 'a', address: `unixs://${await vacantPath()}` })
      await checkAccepted(a, b)
    },
  )

  test('servername replaces the host that a caller must match', async (nodes) => {
    const checkServerIdentity = (host: string): Error | undefined =>
      host === 'members.invalid' ? undefined : new Error('not a member')
    const named = { servername: 'members.invalid', checkServerIdentity }
    const b = await nodes.start('b', { tls: extend(tls.b, named) })
    b.setPeers({ id: 'a', address: await vacantAddress() })
    await checkAccepted(await nodes.start('a', { tls: tls.elsewhere }), b)
  })

  test('a caller may match the servername and checkServerIdentity of whenCalling', async (nodes) => {
    const checkServerIdentity = (host: string): Error | undefined =>
      host === 'members.invalid' ? undefined : new Error('not a member')
    const whenCalling = { servername: 'members.invalid', checkServerIdentity }
    const b = await nodes.start('b', { tls: extend(tls.b, { whenCalling }) })
    b.setPeers({ id: 'a', address: await vacantAddress() })
    await checkAccepted(await nodes.start('a', { tls: extend(tls.elsewhere, { whenCalling }) }), b)
  })

  test('a caller may match its address instead of the servername of whenCalling', async (nodes) => {
    const whenCalling = { servername: 'proxy.invalid' }
    const b = await nodes.start('b', { tls: extend(tls.b, { whenCalling }) })
    b.setPeers({ id: 'a', address: await vacantAddress() })
    await checkAccepted(await nodes.start('a', { tls: tls.a }), b)
  })

  test('whenCalling does not replace the checkServerIdentity for callers', async (nodes) => {
    const whenCalling = { checkServerIdentity: () => undefined }
    const checkServerIdentity = (): Error => new Error('not a member')
    const b = await nodes.start('b', { tls: extend(tls.b, { checkServerIdentity, whenCalling }) })
    b.setPeers({ id: 'a', address: await vacantAddress() })
    await checkRejected(await nodes.start('a', { tls: tls.a }), b)
  })

  test('whenCalling does not verify callers if it has a client certificate', async (nodes) => {
    const whenCalling = { ...tls.b, checkServerIdentity: () => undefined }
    const b = await nodes.start('b', {
      tls: extend(tls.b, { whenCalling, verifyCallerHost: true }),
    })
    b.setPeers({ id: 'a', address: await vacantAddress() })
    await checkRejected(await nodes.start('a', { tls: tls.elsewhere }), b)
  })

  for (const [name, options] of [
    ['verifyCallerHost is false', { verifyCallerHost: false }],
    ['the node has a separate client certificate', { whenCalling: tls.elsewhere }],
  ] as const)
    test(`the host of a caller is not verified if ${name}`, async (nodes) => {
      const b = await nodes.start('b', { tls: extend(tls.b, options) })
      b.setPeers({ id: 'a', address: await vacantAddress() })
      await checkAccepted(await nodes.start('a', { tls: tls.elsewhere }), b)
    })
}

function changeTests(test: NetworkTest, { tls, vacantAddress }: CallerSetup): void {
  test('an open connection is verified again when the peers change', async (nodes) => {
    const b = await nodes.start('b', { tls: tls.b })
    const a = await nodes.start('a', { tls: tls.elsewhere })
    const address = await vacantAddress()
    await checkAccepted(a, b)
    b.setPeers({ id: 'a', address })
    await checkRejected(a, b)
    b.setPeers({ id: 'a', address: atOtherHost(address) })
    await checkAccepted(a, b)
  })

  test('an unreachable member may announce an address that matches its certificate', async (nodes) => {
    const b = await nodes.start('b', { tls: tls.b })
    const a = await nodes.start('a', { tls: tls.elsewhere })
    const address = await vacantAddress()
    b.setPeers({ id: 'a', address })
    await checkRejected(a, b, announcing(address))
    await checkAccepted(a, b, announcing(atOtherHost(address)))
  })
}

function unknownCallerTests(test: NetworkTest, { tls, vacantAddress }: CallerSetup): void {
  test('accepts an unknown id whose certificate is valid for a known peer', async (nodes) => {
    const b = await nodes.start('b', { tls: tls.b })
    b.setPeers({ id: 'c', address: await vacantAddress() })
    await checkAccepted(await nodes.start('a', { tls: tls.a }), b)
  })

  test('the address of an untrusted peer does not verify a caller', async (nodes) => {
    const b = await nodes.start('b', { tls: tls.b })
    const address = await vacantAddress()
    const peers = [
      { id: 'a', address: atOtherHost(address) },
      { id: 'c', address },
    ]
    b.transport.setPeers(peers, ['a'])
    await checkRejected(await nodes.start('a', { tls: tls.elsewhere }), b)
  })

  test('a node without a leader accepts an unknown id that announces its address', async (nodes) => {
    const b = await nodes.start('b', { tls: tls.b })
    const a = await nodes.start('a', { tls: tls.elsewhere })
    const address = await vacantAddress()
    b.setPeers({ id: 'c', address })
    await checkRejected(a, b, announcing(address))
    await checkAccepted(a, b, announcing(atOtherHost(address)))
  })

  test('a node with a leader rejects heartbeats from an unknown id', async (nodes) => {
    const b = await nodes.start('b', { tls: tls.b, handshakeTimeoutMs: 3_600_000 })
    const leader = await nodes.start('c', { tls: tls.a })
    b.setPeers(leader)
    await checkAccepted(leader, b)
    const a = await nodes.start('a', { tls: tls.elsewhere })
    await checkRejected(a, b, announcing(atOtherHost(await vacantAddress())))
  })
}

function checkCallerTests(test: NetworkTest, { tls }: CallerSetup): void {
  const error = new Error('not a member')
  const throwing = (): never => {
    throw error
  }
  for (const [name, checkCaller] of [
    ['resolves to false', async () => false],
    ['returns an error', () => error],
    ['throws synchronously', throwing],
  ] as const)
    test(`rejects an inbound connection if checkCaller ${name}`, async (nodes) => {
      const b = await nodes.start('b', { tls: extend(tls.b, { checkCaller }) })
      await checkRejected(await nodes.start('a', { tls: tls.a }), b)
    })
}

function omittedOptionTests(test: NetworkTest, { tls }: CallerSetup): void {
  const checkCaller = (): Promise<boolean> => Promise.reject(new Error('not a member'))

  test('renewTls keeps checkCaller if it is omitted', async (nodes) => {
    const b = await nodes.start('b', { tls: { ...tls.b, checkCaller } })
    b.transport.renewTls(tls.b)
    await checkRejected(await nodes.start('a', { tls: tls.a }), b)
  })

  test('renewTls keeps ca if it is omitted', async (nodes) => {
    const a = await nodes.start('a', { tls: tls.a })
    const b = await nodes.start('b', { tls: tls.b })
    const renewal = { key: tls.a.key, cert: tls.a.cert } as SuiteTls
    for (const { transport } of [a, b]) transport.renewTls(renewal)
    await checkAccepted(a, b)
  })

  test('new connections use the checkCaller passed to renewTls', async (nodes) => {
    const b = await nodes.start('b', { tls: tls.b })
    b.transport.renewTls({ ...tls.b, checkCaller })
    await checkRejected(await nodes.start('a', { tls: tls.a }), b)
  })
}

/** Adds options that `SuiteTls` omits, so that transports without them still satisfy the type. */
function extend(tls: SuiteTls, options: object): SuiteTls {
  return { ...tls, ...options }
}

function atOtherHost(address: string): string {
  return address.replace('127.0.0.1', OTHER_HOST)
}

function announcing(address: string): Message {
  return { ...heartbeat('a', 'b', 1), address }
}

/** Resends the message until `to` receives it. */
async function checkAccepted(
  from: NetworkNode,
  to: NetworkNode,
  message: Message = heartbeat(from.id, to.id, 1),
): Promise<void> {
  to.received.length = 0
  from.setPeers(to)
  await eventually(`${to.id} accepts ${from.id}`, () => {
    from.transport.send(message)
    return to.received.length > 0
  })
}

/** Resends the message until `to` traces a rejection, and checks that it was never delivered. */
async function checkRejected(
  from: NetworkNode,
  to: NetworkNode,
  message: Message = heartbeat(from.id, to.id, 1),
): Promise<void> {
  to.received.length = 0
  from.setPeers(to)
  const isDelivered = (): boolean => to.received.some((each) => each.from === from.id)
  await eventually(`${to.id} rejects ${from.id}`, () => {
    from.transport.send(message)
    return to.has('connection-refused') || isDelivered()
  })
  check(!isDelivered(), `a message from ${from.id} was delivered`)
}
