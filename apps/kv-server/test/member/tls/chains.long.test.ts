/**
 * Tests certificate chain validation in servers, peers and clients. A chain must be accepted if Go
 * or an earlier Coracle release accepts it, and rejected otherwise.
 */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { connect, type ConnectionOptions, createServer } from 'node:tls'
import { startServer } from '@coracle/etcd-api'
import { type ClientTls, etcdClient } from '@coracle/etcd-client'
import { checkHostName } from '@coracle/etcd-client/internal'
import { startProgram } from '@coracle/tooling-processes/program'
import { isInstalled } from '@coracle/tooling-test-support'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'
import { afterAll, describe, expect, test } from 'vitest'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import type { Log } from '../../../src/base/log/log.ts'
import { type Certificates, openCertificates } from '../../../src/member/tls/certificates.ts'
import { clientSecurity, peerSecurity } from '../../../src/member/tls/connections.ts'
import { resolvePeerTls } from '../../../src/member/config/tls.ts'
import { Authority } from '../../support/authority.ts'
import { ACCEPTED, type Chain, chainForNames, REJECTED, TOLERATED } from '../../support/chains.ts'
import { etcdctl } from '../../support/etcdctl.ts'
import { builtProgram } from '../../support/members.ts'

const folder = new Authority()
afterAll(() => folder[Symbol.dispose]())

const CHAINS = [
  ...Object.entries(ACCEPTED).map(([name, chain]) => ({ name, chain, isAccepted: true })),
  ...Object.entries(TOLERATED).map(([name, chain]) => ({ name, chain, isAccepted: true })),
  ...Object.entries(REJECTED).map(([name, chain]) => ({ name, chain, isAccepted: false })),
]

/** Loads certificates for a member that presents the chain and trusts its CA file. */
function openChain({ ca, cert, key }: Chain): Promise<Certificates> {
  const flags = Object.entries({ 'trusted-ca': ca, cert, key }).map(
    ([name, pem]) => `--peer-${name}-file=${folder.write(name, pem)}`,
  )
  const line = parseCommandLine(flags, {})
  if (line.type !== 'run') throw new Error(line.type)
  const around = { dataDir: folder.directory, isWanted: true, hosts: [], srvDomain: null }
  const log = { info() {}, warn() {} } as unknown as Log
  return openCertificates(resolvePeerTls(line.settings, around)!, { log })
}

/** Whether a client request succeeds. */
async function isServed(address: string, tls: ClientTls): Promise<boolean> {
  const patience = { timeoutMs: 30_000, connectTimeoutMs: 30_000 }
  await using client = etcdClient({ endpoints: address, tls, waitForReady: false, ...patience })
  return await client.get('k').then(
    () => true,
    () => false,
  )
}

/** Whether the handshake succeeds with a server that presents the chain. */
async function isTrusted(
  { cert, key }: Chain,
  call: (port: number) => Promise<unknown>,
): Promise<boolean> {
  const server = createServer({ cert, key, ALPNProtocols: ['h2'] })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  // The client sends data only if it trusts the server.
  const verdict = new Promise<boolean>((resolve) => {
    server.on('tlsClientError', () => resolve(false))
    server.on('secureConnection', (socket) => {
      socket.on('error', () => {}).on('close', () => resolve(socket.bytesRead > 0))
      socket.once('data', () => socket.destroy())
    })
  })
  await Promise.allSettled([call((server.address() as AddressInfo).port), verdict])
  server.close()
  return verdict
}

const byClient = (ca: string) => (port: number) =>
  isServed(`127.0.0.1:${port}`, { ca, servername: 'localhost' })

const byPeer = (options: ConnectionOptions) => (port: number) => {
  const socket = connect({ ...options, host: '127.0.0.1', servername: 'localhost', port })
  return once(socket.once('secureConnect', () => socket.end('hello')).resume(), 'close')
}

describe.each(CHAINS)(
  'certificate chain: $name (accepted: $isAccepted)',
  ({ name, chain, isAccepted }) => {
    const anonymous = { cert: chain.cert, key: chain.key, rejectUnauthorized: false }

    test('the client validates the chain', async () => {
      expect(await isTrusted(chain, byClient(chain.ca))).toBe(isAccepted)
    })

    test('outbound peer connections validate the chain', async () => {
      using certificates = await openChain(chain)
      const { whenCalling, checkServerIdentity } = peerSecurity(certificates)
      expect(await isTrusted(chain, byPeer({ ...whenCalling, checkServerIdentity }))).toBe(
        isAccepted,
      )
    })

    test('the client listener validates the chain before and after a certificate reload', async () => {
      using certificates = await openChain(chain)
      const listen = ['https://127.0.0.1:0']
      await using server = await startServer({ listen, ...clientSecurity(certificates) })
      expect(await isServed(server.addresses[0]!, anonymous)).toBe(isAccepted)
      server.setSecureContext(certificates.material.listening)
      expect(await isServed(server.addresses[0]!, anonymous)).toBe(isAccepted)
    })

    test.each([tcpTransport, grpcTransport])(
      'the peer listener validates the chain (transport: %o)',
      async (open) => {
        using certificates = await openChain(chain)
        const security = peerSecurity(certificates)
        let decide = (_isAccepted: boolean): void => {}
        const checkCaller: typeof security.checkCaller = async (socket) => {
          const [{ status }] = await Promise.allSettled([security.checkCaller!(socket)])
          // Defer the result, because Node crashes if the test closes the listener during a
          // handshake.
          setImmediate(decide, status === 'fulfilled')
          throw new Error('seen enough')
        }
        const tls = { ...security, checkCaller }
        const listen = { host: '127.0.0.1', port: 0 }
        await using transport = open({ id: 'a', cluster: 'c', listen, tls })
        await transport.start({ onMessage() {}, async onSnapshot() {}, onUnreachable() {} })
        const port = Number(transport.address().split(':').at(-1))
        const call = (): Promise<boolean> =>
          new Promise((resolve) => {
            decide = resolve
            connect({ ...anonymous, host: '127.0.0.1', port })
              .on('error', () => {})
              .resume()
          })
        expect(await call()).toBe(isAccepted)
        transport.renewTls(tls)
        expect(await call()).toBe(isAccepted)
      },
    )

    test.runIf(isInstalled('etcdctl'))(
      'etcdctl accepts or rejects the chain as expected',
      async () => {
        const isAcceptedByGo = name in ACCEPTED
        const options = { listen: ['https://127.0.0.1:0'], tls: anonymous }
        await using server = await startServer(options)
        const patience = isAcceptedByGo ? '30s' : '100ms'
        const flags = [`--dial-timeout=${patience}`, `--command-timeout=${patience}`]
        const args = [`--cacert=${folder.write('ca', chain.ca)}`, ...flags, 'put', 'k', 'v']
        const printed = await etcdctl(`https://${server.addresses[0]}`, args).catch(() => '')
        expect(printed).toBe(isAcceptedByGo ? 'OK\n' : '')
      },
    )
  },
)

test('requires a SAN if the CA file contains only an intermediate CA', async () => {
  const chain = chainForNames([], 'middle')
  using certificates = await openChain(chain)
  const { whenCalling, checkServerIdentity } = peerSecurity(certificates)
  expect(await isTrusted(chain, byPeer({ ...whenCalling, checkServerIdentity }))).toBe(false)
  expect(await isTrusted(chain, byClient(chain.ca))).toBe(false)
})

test('warns about a CA certificate without basic constraints', async () => {
  using ignoring = await openChain(REJECTED['a signer with keyCertSign but no basic constraints']!)
  expect(ignoring.material.warnings).toEqual([expect.stringContaining('no basic constraints')])
})

test('honours NODE_EXTRA_CA_CERTS if no CA file is set', async () => {
  const { ca, cert, key } = chainForNames(['127.0.0.1'])
  const options = { listen: ['https://127.0.0.1:0'], tls: { cert, key } }
  await using server = await startServer(options)
  const { ended } = startProgram(process.execPath, [builtProgram('main'), 'put', 'k', 'v'], {
    NODE_EXTRA_CA_CERTS: folder.write('extra', ca),
    ETCDCTL_ENDPOINTS: `https://${server.addresses[0]}`,
    ETCDCTL_CERT: folder.write('cert', cert),
    ETCDCTL_KEY: folder.write('key', key),
    ETCDCTL_COMMAND_TIMEOUT: '20s',
    ETCDCTL_DIAL_TIMEOUT: '20s',
  })
  expect(await ended).toEqual({ code: 0, stdout: 'OK\n', stderr: '' })
})

test.each([
  ['a.etcd', 'A.Etcd.', true],
  ['*.etcd', 'a.etcd', true],
  ['*.etcd.test', 'a_1.etcd.test', true],
  ['*.etcd.test', 'a.b.etcd.test', false],
  ['*.etcd.test', 'etcd.test', false],
  ['a*.etcd.test', 'ab.etcd.test', false],
  ['*', 'etcd', false],
  ['10.0.0.1', '10.0.0.1', true],
  ['*.0.0.1', '10.0.0.1', false],
])('host name verification (certificate for: %s, host: %s, valid: %s)', (name, host, isValid) => {
  const { ca, cert } = chainForNames([name], 'middle')
  const certificate = new X509Certificate(cert).toLegacyObject()
  expect(checkHostName(host, certificate, ca) === undefined).toBe(isValid)
})

test.each([
  ['serverAuth', '01', false],
  ['clientAuth', '02', true],
])('a CA that is trusted only for %s verifies only that side', async (_, purpose, isForClients) => {
  const { cert, key } = folder.issue()
  const settings = Buffer.from(`300c300a06082b060105050703${purpose}`, 'hex')
  const der = Buffer.concat([new X509Certificate(folder.ca).raw, settings]).toString('base64')
  const ca = `-----BEGIN TRUSTED CERTIFICATE-----\n${der}\n-----END TRUSTED CERTIFICATE-----\n`
  using certificates = await openChain({ ca, cert, key })
  const listen = ['https://127.0.0.1:0']
  await using server = await startServer({ listen, ...clientSecurity(certificates) })
  const client = { cert, key, rejectUnauthorized: false }
  expect(await isServed(server.addresses[0]!, client)).toBe(isForClients)
  const { whenCalling, checkServerIdentity } = peerSecurity(certificates)
  const call = byPeer({ ...whenCalling, checkServerIdentity })
  expect(await isTrusted({ ca, cert, key }, call)).toBe(!isForClients)
})
