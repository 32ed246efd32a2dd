/** Tests client and peer TLS using etcdctl and plain HTTPS. */
import { execFile } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { readFile, rename, rm, stat } from 'node:fs/promises'
import { request as plainRequest } from 'node:http'
import { request } from 'node:https'
import { createConnection } from 'node:net'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { promisify } from 'node:util'
import { freePorts, isInstalled, until } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { adminOf } from '../../support/admin.ts'
import { Authority, type Files } from '../../support/authority.ts'
import { directClient, listTexts } from '../../support/direct-client.ts'
import { etcdctl } from '../../support/etcdctl.ts'
import {
  builtProgram,
  createCluster,
  expectAllHold,
  putSomewhere,
  type StartOptions,
  startCluster,
  type TestCluster,
  type TestMember,
} from '../../support/members.ts'

let authority: Authority
let stranger: Authority
let client: Files
beforeAll(() => {
  authority = new Authority()
  stranger = new Authority('somebody else')
  client = authority.issue({ commonName: 'root', hosts: [] })
})
afterAll(() => {
  authority[Symbol.dispose]()
  stranger[Symbol.dispose]()
})

/**
 * Matches a connection closed by the server. Node.js reports a TLS alert or a socket error,
 * depending on timing.
 */
const HUNG_UP = /alert|socket hang up|socket disconnected|ECONNRESET|EPIPE/
/** etcdctl retries failed handshakes until its deadline. */
const GAVE_UP = 'context deadline exceeded'

function clientFlags({ certFile, keyFile }: Files): readonly string[] {
  return [
    `--cert-file=${certFile}`,
    `--key-file=${keyFile}`,
    '--client-cert-auth',
    `--trusted-ca-file=${authority.caFile}`,
  ]
}

function peerFlags({ certFile, keyFile }: Files): readonly string[] {
  return [
    `--peer-cert-file=${certFile}`,
    `--peer-key-file=${keyFile}`,
    '--peer-client-cert-auth',
    `--peer-trusted-ca-file=${authority.caFile}`,
  ]
}

/** Returns etcdctl TLS flags. */
function by({ certFile, keyFile }: Files, { caFile } = authority): readonly string[] {
  return [`--cacert=${caFile}`, `--cert=${certFile}`, `--key=${keyFile}`]
}

interface Answer {
  readonly status: number
  readonly body: string
}

function get(url: string, options: { ca: string; cert?: string; key?: string }): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const how = { ...options, agent: false, ALPNProtocols: ['http/1.1'] }
    const asked = request(url, how, (response) => {
      let body = ''
      response.on('data', (chunk: Buffer) => (body += chunk.toString()))
      response.on('end', () => resolve({ status: response.statusCode ?? 0, body }))
    })
    asked.on('error', reject).end()
  })
}

describe.each(['tcp', 'grpc'])(
  'three members with client and peer mutual TLS (%s transport)',
  (transport) => {
    let cluster: TestCluster
    beforeAll(async () => {
      const server = authority.issue({ as: `server-${transport}` })
      const tls = { ca: authority.ca, cert: client.cert, key: client.key }
      cluster = await startCluster({
        secure: { clients: true, peers: true },
        flags: [...clientFlags(server), ...peerFlags(server), `--peer-transport=${transport}`],
        options: () => ({ tls }),
      })
    })
    afterAll(() => cluster[Symbol.asyncDispose]())
    const endpoints = (): string =>
      cluster.members.map(({ address }) => `https://${address}`).join(',')

    test('replicate a write from a client with a valid certificate', async () => {
      const [a, b] = cluster.members
      await a?.client.put('key', 'value')
      expect(await listTexts(b!.client, 'key')).toEqual(new Map([['key', 'value']]))
    })

    test.runIf(isInstalled('etcdctl'))('forward etcdctl lease requests to the leader', async () => {
      await cluster.members[0]?.client.put('key', 'value')
      for (const { address } of cluster.members) {
        const run = (...args: string[]): Promise<string> =>
          etcdctl(`https://${address}`, [...by(client), ...args])
        const [, lease = ''] = (await run('lease', 'grant', '60')).split(' ')
        expect(await run('lease', 'timetolive', lease)).toContain('granted with TTL(60s)')
        expect(await run('get', 'key')).toBe('key\nvalue\n')
      }
      const health = await etcdctl(endpoints(), [...by(client), 'endpoint', 'health', '-w', 'json'])
      expect(JSON.parse(health)).toMatchObject([
        { health: true },
        { health: true },
        { health: true },
      ])
    })

    test('serve HTTPS on the gRPC port', async () => {
      const [{ address } = { address: '' }] = cluster.members
      const { ca } = authority
      const answer = await get(`https://${address}/health`, { ca, ...client })
      expect(answer).toMatchObject({ status: 200, body: '{"health":"true","reason":""}' })
      expect((await get(`https://${address}/metrics`, { ca, ...client })).body).toContain(
        'etcd_server',
      )
      await expect(get(`https://${address}/health`, { ca })).rejects.toThrow(HUNG_UP)
    })

    test('accept WebSocket connections on the gRPC port', async () => {
      const [{ address } = { address: '' }] = cluster.members
      const socket = new WebSocket(`wss://${address}/v3/watch`, { ca: authority.ca, ...client })
      await once(socket, 'open')
      const answer = once(socket, 'message')
      socket.send('{"create_request":{"key":"YQ=="}}')
      const [message] = await answer
      expect(JSON.parse(String(message))).toMatchObject({ result: { created: true } })
      const closed = once(socket, 'close')
      socket.close()
      await closed
    })

    test.runIf(isInstalled('etcdctl'))(
      'fail the handshake if either side is untrusted',
      async () => {
        const other = stranger.issue({ commonName: 'root', hosts: [] })
        const impatient = ['--dial-timeout=500ms', '--command-timeout=1s', 'get', 'key']
        const callApi = (flags: readonly string[]): Promise<string> =>
          etcdctl(endpoints(), [...flags, ...impatient])
        await expect(callApi([`--cacert=${authority.caFile}`])).rejects.toThrow(GAVE_UP)
        await expect(callApi(by(other))).rejects.toThrow(GAVE_UP)
        await expect(callApi(by(client, stranger))).rejects.toThrow(GAVE_UP)
        await expect(etcdctl(endpoints().replaceAll('https', 'http'), impatient)).rejects.toThrow(
          GAVE_UP,
        )
        await cluster.members[0]?.logged(({ msg }) => msg === 'rejected connection')
      },
    )
  },
)

async function startOne(
  flags: readonly string[],
  options: StartOptions = {},
): Promise<{ cluster: TestCluster; member: TestMember }> {
  const cluster = await startCluster({
    size: 1,
    secure: { clients: true },
    flags,
    options: () => options,
  })
  return { cluster, member: cluster.members[0] as TestMember }
}

/** Returns the fingerprint of the server's certificate, or null if the connection fails. */
async function shownAt({ address }: TestMember): Promise<string | null> {
  const [host = '', port] = address.split(':')
  const socket = connect({ host, port: Number(port), ca: authority.ca, rejectUnauthorized: false })
  try {
    await once(socket, 'secureConnect')
    return socket.getPeerCertificate().fingerprint256
  } catch {
    return null
  } finally {
    socket.destroy()
  }
}

describe('certificates on disk', () => {
  test('are reloaded on change, and invalid updates are ignored', async () => {
    const files = authority.issue({ as: 'renewed' })
    const flags = [`--cert-file=${files.certFile}`, `--key-file=${files.keyFile}`]
    const { cluster, member } = await startOne(flags, { tls: { ca: authority.ca } })
    await using _ = cluster
    await member.client.put('before', '1')
    const first = await shownAt(member)

    const other = authority.issue({ as: 'other' })
    await rename(other.certFile, files.certFile)
    await member.logged(({ msg }) => msg.startsWith('cannot load the new certificates'))
    expect(await shownAt(member)).toBe(first)

    await rename(other.keyFile, files.keyFile)
    const second = await until('the new one is shown', async () => {
      const shown = await shownAt(member)
      return shown === first ? null : shown
    })
    writeFileSync(files.certFile, 'nonsense')
    const complaints = (): number =>
      member.log.filter(({ msg }) => msg.startsWith('cannot load the new certificates')).length
    await until('it is told', async () => (complaints() > 1 ? true : null))
    expect(await shownAt(member)).toBe(second)
    // Existing connections stay open, and new connections are accepted.
    await member.client.put('after', '1')
  })

  test('are generated by --auto-tls and reused after a restart', async () => {
    const { cluster, member } = await startOne(['--auto-tls', '--peer-auto-tls'])
    await using _ = cluster
    const directory = join(member.plan.dataDir, 'fixtures', 'client')
    const ca = await readFile(join(directory, 'cert.pem'), 'utf8')
    expect((await stat(join(directory, 'key.pem'))).mode & 0o777).toBe(0o600)
    expect(await get(`https://${member.address}/health`, { ca })).toMatchObject({ status: 200 })
    const shown = await shownAt(member)
    await member.kill()
    await member.restart()
    expect(await shownAt(member)).toBe(shown)
  })

  test.each([
    ['missing', '/nowhere.pem', /^\/nowhere\.pem cannot be read: ENOENT/],
    ['no certificates', null, /contains no certificate; see --cert-file/],
  ])('cause a startup error if they are invalid (%s)', async (_, path, why) => {
    const { keyFile } = authority.issue({ as: 'bad' })
    const certFile = path ?? authority.write('empty.pem', 'nothing')
    await using cluster = await createCluster({
      size: 1,
      secure: { clients: true },
      flags: [`--cert-file=${certFile}`, `--key-file=${keyFile}`],
    })
    const exit = await cluster.members[0]?.process.exited
    expect(exit).toMatchObject({ code: 1, why: expect.stringMatching(why) })
  })
})

describe('TLS clients', () => {
  test('can connect while another port serves plaintext', async () => {
    const { certFile, keyFile } = authority.issue({ as: 'mixed' })
    const [plain = 0, http = 0] = await freePorts(2)
    await using cluster = await startCluster({
      size: 1,
      flags: [`--cert-file=${certFile}`, `--key-file=${keyFile}`],
      options: () => ({}),
    })
    const [member] = cluster.members as [TestMember]
    await member.kill()
    await member.restart({
      flags: [
        `--listen-client-urls=https://${member.address},http://127.0.0.1:${plain}`,
        `--listen-client-http-urls=https://127.0.0.1:${http}`,
      ],
    })
    await using secure = directClient(member.address, { ca: authority.ca })
    await using open = directClient(`127.0.0.1:${plain}`)
    await secure.put('a', '1')
    expect(await listTexts(open, 'a')).toEqual(new Map([['a', '1']]))
    expect(await get(`https://127.0.0.1:${http}/health`, authority)).toMatchObject({ status: 200 })
    await expect(get(`https://${member.address}/health`, authority)).rejects.toThrow(HUNG_UP)
    await expect(
      new Promise((resolve, reject) => {
        plainRequest(`http://127.0.0.1:${plain}/health`, resolve).on('error', reject).end()
      }),
    ).rejects.toThrow(HUNG_UP)
  })

  test.runIf(isInstalled('etcdctl'))(
    'are authenticated by the certificate common name',
    async () => {
      const server = authority.issue({ as: 'users' })
      const { cluster, member } = await startOne(clientFlags(server), {
        tls: { ca: authority.ca, cert: client.cert, key: client.key },
      })
      await using _ = cluster
      const run = (who: Files, ...args: string[]): Promise<string> =>
        etcdctl(`https://${member.address}`, [...by(who), ...args])
      await run(client, 'user', 'add', 'root', '--no-password')
      await run(client, 'user', 'grant-role', 'root', 'root')
      await run(client, 'auth', 'enable')
      expect(await run(client, 'put', 'a', '1')).toBe('OK\n')
      const nobody = authority.issue({ commonName: 'nobody', hosts: [] })
      await expect(run(nobody, 'put', 'a', '2')).rejects.toThrow('permission denied')
    },
  )
})

test('keeps using a CRL after it expires', async () => {
  const lost = authority.issue({ commonName: 'lost', hosts: [] })
  const kept = authority.issue({ commonName: 'kept', hosts: [] })
  const old = { nextUpdate: new Date(Date.now() - 3_600_000) }
  const list = authority.revoke('revoked.pem', [], old)
  const { cluster, member } = await startOne(
    [...clientFlags(authority.issue({ as: 'revoking' })), `--client-crl-file=${list}`],
    { tls: { ca: authority.ca, cert: kept.cert, key: kept.key } },
  )
  await using _ = cluster
  const callApi = (files: Files): Promise<Answer> =>
    get(`https://${member.address}/health`, { ...files, ca: authority.ca })
  expect(await callApi(lost)).toMatchObject({ status: 200 })
  await member.logged(({ msg }) => msg.startsWith(`revocation list ${list} expired at `))
  authority.revoke('revoked.pem', [lost], old)
  await member.logged(({ msg }) => msg === 'reloaded certificates')
  await expect(callApi(lost)).rejects.toThrow(HUNG_UP)
  expect(await callApi(kept)).toMatchObject({ status: 200 })
})

test('rejects a peer whose certificate common name is not allowed', async () => {
  const good = authority.issue({ commonName: 'member' })
  const bad = authority.issue({ commonName: 'other' })
  await using cluster = await startCluster({
    secure: { peers: true },
    flags: [...peerFlags(good), '--peer-cert-allowed-cn=member'],
  })
  const [first, , third] = cluster.members as [TestMember, TestMember, TestMember]
  await third.kill()
  await expectRejected(first, third, peerFlags(bad), 'common name "other" is not allowed')
  await third.restart()
  await third.client.put('back', '1')
})

test.each(['tcp', 'grpc'])(
  'members with different CAs reject each other and log the certificate subject (%s transport)',
  async (transport) => {
    const good = authority.issue({ as: `good-${transport}` })
    const strange = stranger.issue({ commonName: 'strange' })
    await using cluster = await startCluster({
      secure: { peers: true },
      flags: [...peerFlags(good), `--peer-transport=${transport}`],
    })
    const [first, , third] = cluster.members as [TestMember, TestMember, TestMember]
    await third.kill()
    const why = `the certificate of ${named(strange)} was not signed by a CA in ${authority.caFile}`
    await expectRejected(first, third, peerFlags(strange), why)
    const distrusting = [...peerFlags(good), `--peer-trusted-ca-file=${stranger.caFile}`]
    const hungUp = `connection closed during the handshake: the remote side may not trust the certificate in ${good.certFile}`
    await expectRejected(first, third, distrusting, hungUp)
  },
)

test.each(['tcp', 'grpc'])(
  'repair requires a peer certificate (%s transport)',
  async (transport) => {
    const flags = peerFlags(authority.issue({ as: `repaired-${transport}` }))
    await using cluster = await startCluster({
      secure: { peers: true },
      flags: [...flags, `--peer-transport=${transport}`],
    })
    const [damaged, other] = cluster.members as [TestMember, TestMember]
    const { dataDir } = damaged.plan
    const command = [
      'repair',
      `--data-dir=${dataDir}`,
      `--from=https://127.0.0.1:${other.plan.peerPort}`,
    ]
    const repair = (tls: readonly string[]) =>
      promisify(execFile)(process.execPath, [builtProgram('main'), ...command, ...tls])
    await other.client.put('key', '1')
    const auth = async (path: string, request: object, authorization: string = '') => {
      const options = { method: 'POST', body: JSON.stringify(request), headers: { authorization } }
      const response = await fetch(`http://${other.address}/v3/auth/${path}`, options)
      expect(response.status).toBe(200)
      return (await response.json()) as { readonly token: string }
    }
    const root = { name: 'root', password: 'not needed' }
    await auth('user/add', root)
    await auth('user/grant', { user: 'root', role: 'root' })
    await auth('enable', {})
    await damaged.kill()
    await rm(join(dataDir, 'state'), { recursive: true })
    await expect(repair(peerFlags(stranger.issue({ commonName: 'strange' })))).rejects.toThrow(
      'not repaired',
    )
    await repair(flags)
    expect((await stat(join(dataDir, 'state'))).isDirectory()).toBe(true)
    await damaged.restart()
    expect(other.logText()).not.toContain('the peer port is open')
    await auth('disable', {}, (await auth('authenticate', root)).token)
    await until('the repaired member needs no user', () =>
      listTexts(damaged.client, 'key').catch(() => null),
    )
    await expectAllHold([damaged], 'key', new Map([['key', '1']]))
  },
)

/** Formats a certificate as it appears in the log. */
function named({ cert }: Files): string {
  const { subject, serialNumber, issuer } = new X509Certificate(cert)
  return `${subject} (serial number ${serialNumber}, issued by ${issuer})`
}

test('rejected certificates are logged with the address, the subject and the reason', async () => {
  const server = authority.issue({ as: 'refusing' })
  const { cluster, member } = await startOne([
    ...clientFlags(server),
    '--client-cert-allowed-hostname=a,b',
  ])
  await using _ = cluster
  const notAfter = new Date('2026-02-03T04:05:06Z')
  const expired = authority.issue({ commonName: 'expired', notAfter })
  const strange = stranger.issue({ commonName: 'strange' })
  const trusted = `a CA in ${authority.caFile}`
  const refusals: readonly (readonly [Partial<Files>, Authority, string])[] = [
    [{}, authority, "client didn't provide a certificate"],
    [
      expired,
      authority,
      `the certificate of ${named(expired)} expired at 2026-02-03T04:05:06.000Z`,
    ],
    [strange, authority, `the certificate of ${named(strange)} was not signed by ${trusted}`],
    [client, authority, `the certificate is not valid for a or b: ${named(client)}`],
    [client, stranger, `the remote side may not trust the certificate in ${server.certFile}`],
  ]
  for (const [files, { ca }, why] of refusals) {
    const asked = get(`https://${member.address}/health`, { ...files, ca })
    await expect(asked).rejects.toThrow(ca === authority.ca ? HUNG_UP : /self.signed certificate/)
    const { fields } = await member.logged(
      ({ msg, fields: { error } }) => msg === 'rejected connection' && String(error).includes(why),
    )
    expect(fields['remote-addr']).toMatch(/^127\.0\.0\.1:\d+$/)
  }
})

test('enables peer TLS with a rolling restart and no downtime', async () => {
  const files = authority.issue({ as: 'changing' })
  await using cluster = await startCluster({ flags: peerFlags(files) })
  const { members } = cluster
  for (const [i, member] of members.entries()) {
    const url = `https://127.0.0.1:${member.plan.peerPort}`
    await moveTo(url, member, members[(i + 1) % members.length] as TestMember)
    await member.kill()
    await putSomewhere(members, `without/${i}`, 'x')
    await member.restart({
      flags: [`--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`],
    })
    await putSomewhere([member], `with/${i}`, 'x')
  }
  const wanted = new Map(members.map((_, i): [string, string] => [`with/${i}`, 'x']))
  await expectAllHold(members, 'with/', wanted)
})

/**
 * Updates a member's peer URL. Retries until the new URL appears in the member list, because a
 * leader change can interrupt the request.
 */
async function moveTo(url: string, { plan }: TestMember, asked: TestMember): Promise<void> {
  using admin = adminOf(asked.address)
  await until(`${plan.name} is to be found at ${url}`, async () => {
    const known = await admin.members().catch(() => [])
    const found = known.find(({ name }) => name === plan.name)
    if (found?.peerURLs.includes(url) === true) return true
    if (found !== undefined) await admin.update(found.id, url).catch(() => {})
    return null
  })
}

/** Restarts a member with the given flags and expects its peers to reject it. */
async function expectRejected(
  by: TestMember,
  member: TestMember,
  flags: readonly string[],
  why: string,
): Promise<void> {
  const restarted = member.restart({ flags }).catch(() => {})
  // Match on the remote address too. Connections from the previously killed process produce the
  // same log message, but without an address.
  await by.logged(
    ({ msg, fields: { why: said, remote } }) =>
      msg === 'connection refused' &&
      String(said).includes(why) &&
      /^127\.0\.0\.1:\d+$/.test(String(remote)),
  )
  // The rejected member gets no error details, so it logs its own certificate path as a hint.
  await member.logged(
    ({ msg, fields: { cert } }) =>
      msg === 'peer unreachable' && flags.includes(`--peer-cert-file=${String(cert)}`),
  )
  await member.kill()
  await restarted
}

test('does not report a certificate trust error if the connection closes before the handshake', async () => {
  const files = authority.issue({ as: 'probed' })
  await using cluster = await startCluster({
    size: 1,
    secure: { clients: true, peers: true },
    flags: [...clientFlags(files), ...peerFlags(files), '--log-level=debug'],
  })
  const [member] = cluster.members as [TestMember]
  for (const port of [member.plan.clientPort, member.plan.peerPort])
    createConnection(port, '127.0.0.1').end().resume()
  const probed = 'closed before the handshake'
  const { level } = await member.logged(({ fields }) => String(fields['error']).includes(probed))
  expect(level).toBe('debug')
  await member.logged(({ fields }) => String(fields['why']).includes(probed))
  expect(member.logText()).not.toContain('not trust')
})
