/** The TLS tests for network transports. */
import { check, checkEqual, joined, seededBytes } from './check.ts'
import { callerVerificationTests, OTHER_HOST } from './network-callers.ts'
import {
  ANY_PORT,
  type Certified,
  type NetworkTest,
  type NetworkTransportConformance,
  type SuiteTls,
} from './network-nodes.ts'
import { eventually, settled } from './transport-cluster.ts'
import { collect, each, neverAborted, snapshotMessage } from './transport-streams.ts'

type Suite = Pick<
  NetworkTransportConformance,
  'certify' | 'vacantAddress' | 'vacantPath' | 'verifiesCallers'
> & { readonly unixSocketTest: NetworkTest }

/** TLS options for the test nodes. All nodes trust the same set of certificates. */
interface Identities {
  readonly a: SuiteTls
  readonly b: SuiteTls
  /** A trusted certificate issued for a different address. */
  readonly elsewhere: SuiteTls
  /** An untrusted certificate. */
  readonly untrusted: SuiteTls
}

export function tlsTests(test: NetworkTest, suite: Suite): void {
  const identities = identify(suite)
  trustTests(test, identities)
  callerTests(test, identities)
  renewalTests(test, identities, suite)
  mixedTests(test, identities, suite)
  if (suite.verifiesCallers === true) callerVerificationTests(test, { ...suite, tls: identities })
}

function identify({ certify }: Suite): Identities {
  const a = certify('a', '127.0.0.1')
  const b = certify('b', '127.0.0.1')
  const elsewhere = certify('b elsewhere', OTHER_HOST)
  const ca = trusting(a, b, elsewhere)
  const untrusted = certify('untrusted', '127.0.0.1')
  return {
    a: { ...a, ca },
    b: { ...b, ca },
    elsewhere: { ...elsewhere, ca },
    untrusted: { ...untrusted, ca },
  }
}

function trusting(...certified: readonly Certified[]): string {
  return certified.map(({ cert }) => cert).join('')
}

function trustTests(test: NetworkTest, { a: tlsOfA, b: tlsOfB, ...others }: Identities): void {
  test('delivers messages and snapshots over mutual TLS', async (nodes) => {
    const a = await nodes.start('a', { tls: tlsOfA })
    const b = await nodes.start('b', { tls: tlsOfB })
    a.setPeers({ id: 'b', address: `https://${b.address}` })
    await a.reaches(b)
    const received = collect(b)
    const snapshot = Array.from({ length: 30 }, (_, seed) => seededBytes(100_000, seed))
    const open = async () => ({ offset: 0, chunks: each(snapshot) })
    await settled('sending', a.transport.sendSnapshot(snapshotMessage(), open, neverAborted()))
    checkEqual(joined(received.chunks), joined(snapshot), 'the snapshot')
  })

  test('an inbound connection with an untrusted certificate is rejected', async (nodes) => {
    const a = await nodes.start('a', { tls: others.untrusted })
    const b = await nodes.start('b', { tls: tlsOfB })
    await a.connectionError(b)
    a.sendProbe('b')
    check(!a.has('peer-connected'), 'the untrusted peer was connected')
    check(!b.lastProbes.has('a'), 'a message from the untrusted peer was delivered')
  })

  test('a peer with an untrusted certificate is rejected', async (nodes) => {
    const a = await nodes.start('a', { tls: tlsOfA })
    const b = await nodes.start('b', { tls: others.untrusted })
    const why = await a.connectionError(b)
    check(why.includes('self-signed certificate'), `the error lacks the reason: ${why}`)
    check(!a.has('peer-connected'), 'the untrusted peer was connected')
  })

  test('a peer whose certificate is for another address is rejected', async (nodes) => {
    const a = await nodes.start('a', { tls: tlsOfA })
    const b = await nodes.start('b', { tls: others.elsewhere })
    const why = await a.connectionError(b)
    check(why.includes('127.0.0.1'), `the error lacks the address: ${why}`)
  })

  test('an http:// peer address does not disable TLS', async (nodes) => {
    const a = await nodes.start('a', { tls: tlsOfA })
    const b = await nodes.start('b', { tls: tlsOfB })
    const why = await a.connectionError({ id: 'b', address: `http://${b.address}` })
    check(why.includes('uses TLS'), `the error lacks the reason: ${why}`)
  })
}

function callerTests(test: NetworkTest, { a: tlsOfA, b: tlsOfB, elsewhere }: Identities): void {
  test('rejects an inbound connection if checkCaller throws', async (nodes) => {
    const checkCaller: SuiteTls['checkCaller'] = async (caller) => {
      throw new Error(`${caller.getPeerX509Certificate()?.subject} is not authorized`)
    }
    const b = await nodes.start('b', { tls: { ...tlsOfB, checkCaller } })
    const a = await nodes.start('a', { tls: tlsOfA })
    await a.connectionError(b)
    await eventually('b traces the rejection', () =>
      b.events.some((event) => 'why' in event && event.why.includes('CN=a is not authorized')),
    )
    check(!b.lastProbes.has('a'), 'a message from the unauthorized peer was delivered')
  })

  test('outbound connections use the whenCalling certificate', async (nodes) => {
    const seen = new Set<string | undefined>()
    const checkCaller: SuiteTls['checkCaller'] = async (caller) => {
      seen.add(caller.getPeerX509Certificate()?.subject)
      return true
    }
    const b = await nodes.start('b', { tls: { ...tlsOfB, checkCaller } })
    const a = await nodes.start('a', { tls: { ...tlsOfA, whenCalling: elsewhere } })
    a.setPeers(b)
    await a.reaches(b)
    checkEqual([...seen], ['CN=b elsewhere'], 'who called')
  })
}

function renewalTests(
  test: NetworkTest,
  { a: tlsOfA, b: tlsOfB }: Identities,
  { certify }: Suite,
): void {
  test('new connections use the certificates passed to renewTls', async (nodes) => {
    const [newA, newB] = [certify('new a', '127.0.0.1'), certify('new b', '127.0.0.1')]
    const ca = trusting(newA, newB)
    const a = await nodes.start('a', { tls: tlsOfA })
    const b = await nodes.start('b', { tls: tlsOfB })
    b.transport.renewTls({ ...newB, ca })
    const why = await a.connectionError(b)
    check(why.includes('self-signed certificate'), `the error lacks the reason: ${why}`)
    a.transport.renewTls({ ...newA, ca })
    await a.reaches(b)
  })

  test('renewTls rejects an invalid key and keeps the old certificate', async (nodes) => {
    const a = await nodes.start('a', { tls: tlsOfA })
    const b = await nodes.start('b', { tls: tlsOfB })
    const reason = thrownBy(() => b.transport.renewTls({ ...tlsOfA, key: tlsOfB.key }))
    check(reason instanceof Error, 'a mismatched key was accepted')
    a.setPeers(b)
    await a.reaches(b)
  })

  test('renewTls throws a TypeError if TLS is not enabled', async (nodes) => {
    const a = await nodes.start('a')
    const reason = thrownBy(() => a.transport.renewTls(tlsOfA))
    check(reason instanceof TypeError, `${String(reason)} is not a TypeError`)
  })
}

function thrownBy(call: () => void): unknown {
  try {
    call()
    return null
  } catch (error) {
    return error
  }
}

function mixedTests(
  test: NetworkTest,
  { a: tlsOfA, b: tlsOfB }: Identities,
  { vacantPath, unixSocketTest }: Suite,
): void {
  test('a plaintext node and a TLS node can communicate in mixed mode', async (nodes) => {
    const a = await nodes.start('a', { tls: tlsOfA, mixed: { listen: 'plain' } })
    const b = await nodes.start('b', { tls: tlsOfB, mixed: { listen: 'tls' } })
    a.transport.renewTls(tlsOfA)
    a.setPeers({ id: 'b', address: `https://${b.address}` })
    b.setPeers({ id: 'a', address: `http://${a.address}` })
    await a.reaches(b)
    await b.reaches(a)
  })

  unixSocketTest(
    'in mixed mode, TLS is configurable per endpoint, including Unix sockets',
    async (nodes) => {
      const mixed = { listen: 'plain' } as const
      const hosts = new Set<string>()
      const checkServerIdentity = (host: string): undefined => {
        hosts.add(host)
      }
      const path = await vacantPath()
      const secure = true
      const listen = [ANY_PORT, { ...ANY_PORT, secure }, { path, secure }]
      const b = await nodes.start('b', { tls: tlsOfB, mixed, listen })
      const [plain, encrypted] = b.address.split(',')
      for (const address of [`http://${plain}`, `https://${encrypted}`, `unixs://${path}`]) {
        const a = await nodes.start('a', { tls: { ...tlsOfA, checkServerIdentity }, mixed })
        a.setPeers({ id: 'b', address })
        await a.reaches(b)
        await a.transport[Symbol.asyncDispose]()
      }
      // A Unix socket has no host name, so its certificate is verified against "localhost".
      checkEqual([...hosts], ['127.0.0.1', 'localhost'], 'the verified host names')
    },
  )
}
