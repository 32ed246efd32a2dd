/** What the client is tested against: members in this process, Coracle, and etcd and proxies if installed. */
import { startCluster as startEmbedded } from '@coracle/etcd-api'
import { type ClientOptions, type EtcdClient, etcdClient } from '@coracle/etcd-client'
import * as processes from '@coracle/tooling-processes'
import { isInstalled, until } from '@coracle/tooling-test-support'
import { onTestFinished } from 'vitest'
import { startGrpcProxy } from './grpc-proxy.ts'
import { startNginx } from './nginx.ts'
import { type Proxy, startProxy } from './proxy.ts'

export type Heal = () => void | Promise<void>

export interface Fault {
  readonly name: string
  /** A majority stays within the clients' reach. */
  inject(): Promise<Heal>
}

export interface Cluster extends AsyncDisposable {
  /** A client of all members, which is closed when the test ends. */
  connect(options?: ClientOptions): EtcdClient
  /** In front of each member; none in this process. */
  readonly proxies: readonly Proxy[]
  /** For three members. */
  readonly faults: readonly Fault[]
}

export interface Target {
  readonly name: string
  readonly canRun: boolean
  /** Tokens expire after a second without use. */
  start(size?: number): Promise<Cluster>
}

export interface Product {
  readonly name: string
  readonly canRun: boolean
  start(options: processes.ClusterOptions): Promise<processes.Cluster>
}

const CORACLE: Product = {
  name: 'Coracle',
  canRun: true,
  start: (options) => processes.startCluster(processes.coracle(), options),
}
const ETCD: Product = {
  name: 'etcd',
  canRun: isInstalled('etcd'),
  start: (options) => processes.startCluster(processes.etcd(), options),
}

export const PRODUCTS: readonly Product[] = [CORACLE, ETCD]

export const TARGETS: readonly Target[] = [
  { name: 'in-process', canRun: true, start: inProcess },
  ...PRODUCTS.map((product) => ({
    name: product.name,
    canRun: product.canRun,
    start: (size = 3) => overNetwork(product, size),
  })),
  {
    name: 'nginx',
    canRun: isInstalled('nginx'),
    start: (size = 3) => overNetwork(CORACLE, size, startNginx),
  },
]

/** For the suite of all calls. It answers some of them itself. */
export const GRPC_PROXY: Target = {
  name: 'etcd grpc-proxy',
  canRun: ETCD.canRun,
  start: (size = 3) => overNetwork(CORACLE, size, startGrpcProxies),
}

/** Starts what stands between the clients and the members at these ports. */
type Front = (
  directory: string,
  upstreams: readonly number[],
) => Promise<AsyncDisposable & { readonly ports: readonly number[] }>

async function startGrpcProxies(...[directory, upstreams]: Parameters<Front>): ReturnType<Front> {
  const proxies = await Promise.all(upstreams.map((port) => startGrpcProxy(directory, port)))
  return {
    ports: proxies.map(({ port }) => port),
    async [Symbol.asyncDispose]() {
      for (const proxy of proxies) await proxy[Symbol.asyncDispose]()
    },
  }
}

/** Long enough for a machine under load. */
const PATIENT = { timeoutMs: 30_000 }

function closedWithTest(client: EtcdClient): EtcdClient {
  onTestFinished(() => client.close())
  return client
}

async function inProcess(size = 3): Promise<Cluster> {
  const cluster = await startEmbedded({ members: size, auth: { bcryptCost: 4, tokenTtlMs: 1_000 } })
  const killLeader = async (): Promise<Heal> => {
    const leader = await cluster.leader()
    await leader.stop()
    return () => leader.restart()
  }
  const cutOff = cluster.members.map((member) => ({
    name: `${member.name} is cut off`,
    inject: () => cluster.partition([member]).then(() => () => cluster.heal()),
  }))
  return {
    connect: (options) => closedWithTest(cluster.connect({ ...PATIENT, ...options })),
    proxies: [],
    faults: [...cutOff, { name: 'the leader is killed', inject: killLeader }],
    [Symbol.asyncDispose]: () => cluster.close(),
  }
}

const FLAGS = [
  '--heartbeat-interval=50',
  '--election-timeout=500',
  '--bcrypt-cost=4',
  '--auth-token-ttl=1',
]

async function overNetwork(product: Product, size: number, startFront?: Front): Promise<Cluster> {
  const servers = await product.start({ size, flags: FLAGS })
  const ports = servers.members.map(({ plan }) => plan.clientPort)
  const front = await startFront?.(servers.directory, ports)
  const proxies = await Promise.all((front?.ports ?? ports).map(startProxy))
  const endpoints = proxies.map(({ address }) => address)
  // Among several members, a client that gives one up too soon only adds to the faults.
  const silenceMs = size > 1 ? 500 : PATIENT.timeoutMs
  const network = { endpoints, connectTimeoutMs: silenceMs, keepaliveTimeoutMs: silenceMs }
  const cluster: Cluster = {
    connect: (options) => closedWithTest(etcdClient({ ...network, ...PATIENT, ...options })),
    proxies,
    faults: [
      ...proxyFaults(proxies),
      { name: 'the leader is killed', inject: () => killLeaderOf(servers) },
    ],
    async [Symbol.asyncDispose]() {
      for (const part of [...proxies, front, servers]) await part?.[Symbol.asyncDispose]()
    },
  }
  try {
    for (const endpoint of endpoints) await untilItServes(endpoint)
  } catch (error) {
    await cluster[Symbol.asyncDispose]()
    throw error
  }
  return cluster
}

function proxyFaults(proxies: readonly Proxy[]): Fault[] {
  const delay = (delayMs: number): void => {
    for (const proxy of proxies) proxy.delayMs = delayMs
  }
  const dropAll = (): void => {
    for (const proxy of proxies) proxy.drop()
  }
  return [
    // It comes first, while new clients still use the first endpoint.
    { name: 'an endpoint is a black hole', inject: async () => proxies[0]!.blackHole() },
    {
      name: 'the network is slow',
      async inject() {
        delay(10)
        return () => delay(0)
      },
    },
    {
      name: 'connections are dropped',
      async inject() {
        dropAll()
        return dropAll
      },
    },
  ]
}

async function killLeaderOf({ members }: processes.Cluster): Promise<Heal> {
  const leader = await until('a member leads', async () => {
    for (const member of members) {
      await using client = etcdClient({ endpoints: member.address, ...PATIENT })
      const { leader, memberId } = await client.status()
      if (leader === memberId) return member
    }
    return null
  })
  await leader.kill()
  return () => leader.restart().then(() => untilItServes(leader.address))
}

async function untilItServes(endpoints: string): Promise<void> {
  await using client = etcdClient({ endpoints, ...PATIENT })
  await client.get('any')
}
