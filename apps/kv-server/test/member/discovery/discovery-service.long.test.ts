/** Tests cluster bootstrap with the etcd v3 discovery protocol. */
import { Writable } from 'node:stream'
import { type EtcdServer, startServer as startEtcd } from '@coracle/etcd-api'
import { memoryStorage } from '@coracle/storage-memory'
import { freePorts } from '@coracle/tooling-test-support'
import { tcpTransport } from '@coracle/transport-tcp'
import { Etcd3, Range } from 'etcd3'
import { describe, expect, onTestFinished, test } from 'vitest'
import { resolveConfig, type ServerConfig } from '../../../src/member/config/config.ts'
import type { Dns } from '../../../src/member/discovery/dns.ts'
import { discoverInitialCluster } from '../../../src/member/discovery/discover.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { createLog } from '../../../src/base/log/log.ts'
import { startServer } from '../../../src/member/start/server.ts'
import { Authority } from '../../support/authority.ts'
import { directClient, listTexts } from '../../support/direct-client.ts'
import { createCluster, startCluster, type TestMember } from '../../support/members.ts'

const TOKEN = '8A591FAB-1D72-41FA-BDF2-A27162FDA1E0'
const DIRECTORY = `/_etcd/registry/${TOKEN}`
const NO_DNS: Dns = {
  lookUpServices: () => Promise.reject(new Error('nobody asks DNS')),
  lookUpAddresses: () => Promise.reject(new Error('nobody asks DNS')),
}

function configOf(args: readonly string[], isInitialized = false): ServerConfig {
  const line = parseCommandLine(args, {})
  if (line.type !== 'run') throw new Error(line.type)
  return resolveConfig(line.settings, { isInitialized })
}

/** Starts a discovery service for the duration of the test. */
async function startRegistry(size?: string): Promise<EtcdServer> {
  const server = await startEtcd({ listen: ['127.0.0.1:0'] })
  onTestFinished(() => server[Symbol.asyncDispose]())
  if (size !== undefined) await server.client.put(`${DIRECTORY}/_config/size`, size)
  return server
}

async function registered({ client }: EtcdServer): Promise<Record<string, string>> {
  const { pairs } = await client.range({ prefix: `${DIRECTORY}/members/` })
  return Object.fromEntries(pairs.map(({ keyText, text }) => [keyText, text]))
}

function at(endpoints: string): readonly string[] {
  return [`--discovery-token=${TOKEN}`, `--discovery-endpoints=${endpoints}`]
}

interface Line {
  readonly msg: string
  readonly [field: string]: unknown
}

/** Runs discovery for one member and captures its log. */
class DiscoveringMember {
  readonly lines: Line[] = []
  readonly settled: Promise<ServerConfig>
  readonly #controller = new AbortController()
  readonly #listeners = new Set<() => void>()

  constructor(args: readonly string[]) {
    const log = createLog(
      'info',
      new Writable({
        write: (chunk: Buffer, _encoding, done) => {
          this.lines.push(JSON.parse(chunk.toString()) as Line)
          for (const listener of this.#listeners) listener()
          done()
        },
      }),
    )
    const { signal } = this.#controller
    this.settled = discoverInitialCluster(configOf(args), { dns: NO_DNS, log, signal })
    // Avoids an unhandled rejection before the test awaits the outcome.
    this.settled.catch(() => {})
    onTestFinished(() => this.stop())
  }

  stop(reason?: Error): void {
    this.#controller.abort(reason)
  }

  get messages(): readonly string[] {
    return this.lines.map(({ msg }) => msg)
  }

  /** Waits for a log message. Rejects if discovery finishes first. */
  async logged(message: string): Promise<Line> {
    const found = new Promise<Line>((resolve) => {
      const look = (): void => {
        const line = this.lines.find(({ msg }) => msg === message)
        if (line !== undefined) resolve(line)
      }
      this.#listeners.add(look)
      look()
    })
    const missed = this.settled.then(() => {
      throw new Error(`settled without '${message}': ${this.messages.join('; ')}`)
    })
    return await Promise.race([found, missed])
  }
}

function startDiscovery(
  name: string,
  port: number,
  endpoints: string,
  ...more: string[]
): DiscoveringMember {
  return new DiscoveringMember([
    `--name=${name}`,
    `--initial-advertise-peer-urls=http://127.0.0.1:${port}`,
    ...at(endpoints),
    ...more,
  ])
}

describe('v3 discovery', () => {
  test('bootstraps a three-member cluster and rejects a fourth member', async () => {
    const registry = await startRegistry('3')
    const [endpoint = ''] = registry.addresses
    const ports = await freePorts(6)
    const first = startDiscovery('a', ports[0] as number, `http://${endpoint}`)
    await first.logged('found 1 of 3 members')
    const second = startDiscovery('b', ports[1] as number, endpoint)
    await first.logged('found 2 of 3 members')
    const third = startDiscovery('c', ports[2] as number, `http://${endpoint}/`)
    const found = await Promise.all([first, second, third].map(({ settled }) => settled))
    expect(first.messages).toEqual([
      'found 1 of 3 members',
      'found 2 of 3 members',
      'found 3 of 3 members',
    ])
    // As in etcd, the discovery token is used as the cluster token.
    const same = configOf([
      '--name=a',
      `--initial-cluster-token=${TOKEN}`,
      `--initial-advertise-peer-urls=http://127.0.0.1:${ports[0]}`,
      `--initial-cluster=${['a', 'b', 'c'].map((name, i) => `${name}=http://127.0.0.1:${ports[i]}`).join(',')}`,
    ])
    for (const { clusterId, initialMembers } of found)
      expect({ clusterId, initialMembers }).toEqual({
        clusterId: same.clusterId,
        initialMembers: same.initialMembers,
      })
    const members = await registered(registry)
    expect(members).toEqual(
      Object.fromEntries(
        found.map(({ member }) => [
          `${DIRECTORY}/members/${member.nodeId}`,
          `${member.name}=${member.peerUrls[0]}`,
        ]),
      ),
    )

    const started = await Promise.all(
      found.map(async (config, i) => {
        const id = config.member.nodeId
        const listen = { host: '127.0.0.1', port: ports[i] as number }
        const cluster = config.clusterId.toString(16)
        const transport = tcpTransport({ id, cluster, listen: [listen] })
        const storage = memoryStorage()
        const clients = [{ host: '127.0.0.1', port: ports[3 + i] as number, isSecure: false }]
        const log = createLog('fatal', new Writable({ write: (_chunk, _encoding, done) => done() }))
        const parts = { storage, transport, log }
        const member = await startServer({ ...config, listenClients: clients }, parts)
        onTestFinished(async () => {
          for (const part of [member, transport, storage]) await part[Symbol.asyncDispose]()
        })
        return member
      }),
    )
    expect(await Promise.all(started.map(({ ready }) => ready))).toEqual([true, true, true])
    await using client = directClient(`127.0.0.1:${ports[5]}`)
    await client.put('found', 'by discovery')

    await expect(startDiscovery('d', 1, endpoint).settled).rejects.toThrow(
      /^failed to join discovery cluster \(discovery: cluster is full\): 3 members had registered at /,
    )
    expect(await registered(registry)).toEqual(members)
  })

  test('admits members in registration order, not ID order', async () => {
    const registry = await startRegistry('2')
    const [endpoint = ''] = registry.addresses
    // This key is registered first but sorts last.
    await registry.client.put(`${DIRECTORY}/members/zzz`, 'first=http://10.0.0.1:2380')
    const second = startDiscovery('second', 2380, endpoint)
    const { initialMembers } = await second.settled
    expect(initialMembers.map(({ name }) => name)).toEqual(['first', 'second'])
    await registry.client.put(`${DIRECTORY}/members/000`, 'late=http://10.0.0.3:2380')
    const again = startDiscovery('second', 2380, endpoint)
    expect((await again.settled).initialMembers).toEqual(initialMembers)
  })

  test('allows a restarted member to register again, but only with the same name', async () => {
    const registry = await startRegistry('2')
    const [endpoint = ''] = registry.addresses
    const stopped = startDiscovery('a', 2380, endpoint)
    await stopped.logged('found 1 of 2 members')
    const reason = new Error('told to stop')
    stopped.stop(reason)
    await expect(stopped.settled).rejects.toBe(reason)
    await expect(startDiscovery('other', 2380, endpoint).settled).rejects.toThrow(
      /\(discovery: duplicate member\): .* is a=http:\/\/127\.0\.0\.1:2380, and this member is other=/,
    )
    const again = startDiscovery('a', 2380, endpoint)
    const { settled } = startDiscovery('b', 2381, endpoint)
    expect((await again.settled).clusterId).toBe((await settled).clusterId)
  })

  test.each([
    [undefined, /\(discovery: size key not found\): put the number of members at \/_etcd/],
    ['three', /\(discovery: size key is bad\): .*, not 'three'$/],
    ['0', /\(discovery: size key is bad\)/],
  ])('fails on the invalid cluster size %j', async (size, why) => {
    const registry = await startRegistry(size)
    await expect(
      startDiscovery('a', 2380, registry.addresses[0] as string).settled,
    ).rejects.toThrow(why)
    expect(await registered(registry)).toEqual({})
  })

  test.each([
    ['a=http://10.0.0.1:2380', /\(discovery: duplicate member name\): members are a=http:/],
    ['b=nonsense', /\(discovery: invalid peer URL\): members are b=nonsense,a=http:/],
    ['b=http://127.0.0.1:2380', /\(discovery: invalid peer URL\)/],
  ])('fails on the invalid registration %j', async (value, why) => {
    const registry = await startRegistry('2')
    await registry.client.put(`${DIRECTORY}/members/1`, value)
    await expect(
      startDiscovery('a', 2380, registry.addresses[0] as string).settled,
    ).rejects.toThrow(why)
  })

  test('ignores invalid registrations', async () => {
    const registry = await startRegistry('1')
    await registry.client.put(`${DIRECTORY}/members/1`, 'nonsense')
    const { initialMembers } = await startDiscovery('a', 2380, registry.addresses[0] as string)
      .settled
    expect(initialMembers.map(({ name }) => name)).toEqual(['a'])
  })

  test('retries discovery until the member is stopped', async () => {
    const [port = 0] = await freePorts(1)
    const waiting = startDiscovery('a', 2380, `127.0.0.1:${port}`)
    const line = await waiting.logged('retry connecting to discovery service')
    expect(line).toMatchObject({
      endpoint: `127.0.0.1:${port}`,
      error: expect.stringContaining('ECONNREFUSED'),
      'backoff-ms': 500,
    })
    const reason = new Error('told to stop')
    waiting.stop(reason)
    await expect(waiting.settled).rejects.toBe(reason)
  })

  test('fails over to the next endpoint without backoff', async () => {
    const [port = 0] = await freePorts(1)
    const registry = await startRegistry('1')
    const looking = startDiscovery('a', 2380, `127.0.0.1:${port},${registry.addresses[0]}`)
    await looking.settled
    expect(looking.lines[0]).toMatchObject({ endpoint: `127.0.0.1:${port}`, 'backoff-ms': 0 })
  })

  test('rejects a wrong password or an unauthorised user when authentication is enabled', async () => {
    const registry = await startRegistry('1')
    const [endpoint = ''] = registry.addresses
    const etcd = new Etcd3({ hosts: `http://${endpoint}` })
    onTestFinished(() => etcd.close())
    await etcd.role('root').create()
    await etcd.user('root').create('secret')
    await etcd.user('root').addRole('root')
    await etcd.role('reader').create()
    const range = Range.prefix(DIRECTORY)
    await etcd.role('reader').grant({ permission: 'Read', range })
    await etcd.user('reader').create('readme')
    await etcd.user('reader').addRole('reader')
    await etcd.auth.authEnable()
    const as = (name: string, password: string): Promise<ServerConfig> =>
      startDiscovery(
        'a',
        2380,
        endpoint,
        `--discovery-user=${name}`,
        `--discovery-password=${password}`,
      ).settled
    await expect(as('root', 'wrong')).rejects.toThrow(/authentication failed/)
    await expect(as('reader', 'readme')).rejects.toThrow(/permission denied/)
    await expect(startDiscovery('a', 2380, endpoint).settled).rejects.toThrow(/user name is empty/)
    expect((await as('root', 'secret')).initialMembers).toHaveLength(1)
  })

  test('accepts any user when authentication is disabled', async () => {
    const registry = await startRegistry('1')
    const endpoint = registry.addresses[0] as string
    const asUser = startDiscovery(
      'a',
      2380,
      endpoint,
      '--discovery-user=u',
      '--discovery-password=p',
    )
    expect((await asUser.settled).initialMembers).toHaveLength(1)
  })

  test('supports mutual TLS', async () => {
    using authority = new Authority()
    const server = authority.issue({})
    const client = authority.issue({ commonName: 'client', hosts: [] })
    await using cluster = await startCluster({
      size: 1,
      secure: { clients: true },
      flags: [
        `--cert-file=${server.certFile}`,
        `--key-file=${server.keyFile}`,
        `--trusted-ca-file=${authority.caFile}`,
      ],
      options: () => ({ tls: { ca: authority.ca, cert: client.cert, key: client.key } }),
    })
    const [registry] = cluster.members as [TestMember]
    await registry.client.put(`${DIRECTORY}/_config/size`, '1')
    const pair = [`--discovery-cert=${client.certFile}`, `--discovery-key=${client.keyFile}`]
    const trusting = [...pair, `--discovery-cacert=${authority.caFile}`]
    const { settled } = startDiscovery('a', 2380, registry.address, ...trusting)
    expect((await settled).initialMembers).toHaveLength(1)
    const any = [...pair, '--discovery-insecure-skip-tls-verify']
    await startDiscovery('a', 2380, `https://${registry.address}`, ...any).settled
    const distrusting = startDiscovery('a', 2380, `https://${registry.address}`, ...pair)
    await distrusting.logged('retry connecting to discovery service')
    const missing = startDiscovery('a', 2380, registry.address, '--discovery-cacert=/nowhere.pem')
    await expect(missing.settled).rejects.toThrow('/nowhere.pem cannot be read')
  })
})

describe('a member process', () => {
  test('skips discovery after the first start', async () => {
    const registry = await startEtcd({ listen: ['127.0.0.1:0'] })
    await registry.client.put(`${DIRECTORY}/_config/size`, '1')
    const flags = ['--initial-cluster=', ...at(registry.addresses[0] as string)]
    await using cluster = await createCluster({ size: 1, flags })
    const [member] = cluster.members as [TestMember]
    await member.ready()
    await member.client.put('still', 'here')
    await registry[Symbol.asyncDispose]()
    await member.kill()
    await member.restart()
    expect(await listTexts(member.client, 'still')).toEqual(new Map([['still', 'here']]))
    await member.kill()
    await member.restart({ flags: ['--discovery-token=', '--discovery-endpoints='] })
    expect(await listTexts(member.client, 'still')).toEqual(new Map([['still', 'here']]))
  })

  test('exits on SIGTERM while waiting for other members to register', async () => {
    const registry = await startRegistry('2')
    const flags = ['--initial-cluster=', ...at(registry.addresses[0] as string)]
    await using cluster = await createCluster({ size: 1, flags })
    const [member] = cluster.members as [TestMember]
    const failed = member.ready().catch((error: unknown) => error)
    await member.logged(({ text }) => text.includes('found 1 of 2 members'))
    expect(await member.stop()).toMatchObject({ code: 0 })
    await failed
  })
})

describe('discovery flags', () => {
  const SERVICE = at('http://10.0.0.9:2379')

  test.each([
    [['--discovery-token=x'], 'both --discovery-token and --discovery-endpoints must be set'],
    [['--discovery-endpoints=a:1'], 'both --discovery-token and --discovery-endpoints must be set'],
    [
      [...SERVICE, '--initial-cluster=default=http://localhost:2380'],
      'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"',
    ],
    [[...SERVICE, '--discovery-srv=example.com'], 'multiple discovery or bootstrap flags are set'],
    [
      [...SERVICE, '--initial-cluster-state=existing'],
      'discovery URL should not be set when joining existing initial cluster',
    ],
    [
      [...SERVICE, '--discovery-cert=c'],
      'KeyFile and CertFile must both be present[key: , cert: c]',
    ],
    [
      at('ftp://a:1'),
      "--discovery-endpoints needs URLs of the form http://host:port or unix://path, not 'ftp://a:1'",
    ],
    [at('localhost'), '--discovery-endpoints needs URLs of the form '],
  ])('are rejected if invalid: %j', (args, why) => {
    expect(() => configOf(args)).toThrow(why)
  })

  test('have the same defaults as etcd', () => {
    expect(configOf(SERVICE).discovery).toEqual({
      token: TOKEN,
      endpoints: [{ address: '10.0.0.9:2379', isSecure: false }],
      dialTimeoutMs: 2_000,
      requestTimeoutMs: 5_000,
      keepaliveMs: 2_000,
      keepaliveTimeoutMs: 6_000,
      certificate: null,
      trustedCaFile: null,
      verifiesCertificates: true,
      user: null,
    })
  })

  test('enable TLS based on the URL scheme, falling back to the TLS flags', () => {
    const endpoints = 'http://a:1,https://b:2,c:3,unix:///d.sock,unixs:///e.sock,[::1]:4'
    const secure = (...args: string[]): readonly string[] =>
      configOf([...at(endpoints), ...args])
        .discovery!.endpoints.filter(({ isSecure }) => isSecure)
        .map(({ address }) => address)
    expect(secure()).toEqual(['b:2', 'unix:/e.sock'])
    const all = ['b:2', 'c:3', 'unix:/e.sock', '[::1]:4']
    expect(secure('--discovery-insecure-transport=false')).toEqual(all)
    expect(secure('--discovery-cacert=ca')).toEqual(all)
  })

  test('produce a warning if they have no effect', () => {
    expect(configOf(['--discovery-user=u', '--discovery-cacert=ca']).warnings).toEqual([
      '--discovery-cacert has no effect without --discovery-endpoints',
      '--discovery-user has no effect without --discovery-endpoints',
    ])
    expect(configOf([...SERVICE, '--discovery-user=u']).warnings).toEqual([
      '--discovery-user and --discovery-password have no effect without each other',
    ])
    expect(configOf([...SERVICE, '--initial-cluster-state=existing'], true).warnings).toEqual([
      expect.stringContaining('discovery token is ignored since cluster already initialized'),
    ])
  })
})
