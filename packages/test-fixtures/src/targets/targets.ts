/**
 * Defines the test targets: the cluster setups that client tests run against. The in-process
 * cluster and the Coracle server are always available. Targets that need etcd or nginx are skipped
 * if the program is not installed.
 */
import { startCluster as startEmbedded } from '@coracle/etcd-api'
import { type ClientOptions, type EtcdClient, etcdClient } from '@coracle/etcd-client'
import * as processes from '@coracle/tooling-processes'
import { freePorts, isInstalled, until } from '@coracle/tooling-test-support'
import { onTestFinished } from 'vitest'
import { startGrpcProxy } from './grpc-proxy.ts'
import { startNginx } from './nginx.ts'
import { type Proxy, startProxy } from './proxy.ts'

type Heal = () => void | Promise<void>

export interface Fault {
  readonly name: string
  /**
   * Injects the fault and returns a function that undoes it. A majority of members stays reachable
   * during the fault.
   */
  inject(): Promise<Heal>
}

export interface Cluster extends AsyncDisposable {
  /**
   * Creates a client that can connect to any member. The client is closed when the test finishes.
   */
  connect(options?: ClientOptions): EtcdClient
  /**
   * The fault-injecting TCP proxies, one in front of each member. Empty for an in-process cluster.
   */
  readonly proxies: readonly Proxy[]
  /**
   * The faults that a test can inject. They require a three-member cluster, so that a quorum
   * survives.
   */
  readonly faults: readonly Fault[]
}

export interface Target {
  readonly name: string
  readonly canRun: boolean
  /**
   * Starts a cluster of `size` members (default 3). Auth tokens expire after one second of
   * inactivity, so that tests can cover token renewal.
   */
  start(size?: number): Promise<Cluster>
}

export interface Product {
  readonly name: string
  readonly canRun: boolean
  /**
   * Starts a cluster. If `links` is given, the members communicate through proxies, so that a test
   * can simulate network partitions.
   */
  start(options: processes.ClusterOptions, links?: processes.Links): Promise<processes.Cluster>
}

const CORACLE: Product = {
  name: 'Coracle',
  canRun: true,
  start: (...args) => startProcesses(processes.coracle(), ...args),
}
const ETCD: Product = {
  name: 'etcd',
  canRun: isInstalled('etcd'),
  start: (...args) => startProcesses(processes.etcd(), ...args),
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
    start: (size = 3) => overNetwork(CORACLE, size, { startReverseProxy: startNginx }),
  },
]

/** The test targets that support network partitions between members. */
export const PARTITIONED_TARGETS: readonly Target[] = [
  TARGETS[0]!,
  ...PRODUCTS.map((product) => ({
    name: product.name,
    canRun: product.canRun,
    start: (size = 3) => overNetwork(product, size, { links: processes.newLinks() }),
  })),
]

/**
 * A Coracle cluster behind `etcd grpc-proxy`. This proxy needs separate tests because it handles
 * some requests itself, whereas nginx forwards every request.
 */
export const GRPC_PROXY: Target = {
  name: 'etcd grpc-proxy',
  canRun: ETCD.canRun,
  start: (size = 3) => overNetwork(CORACLE, size, { startReverseProxy: startGrpcProxies }),
}

/** Starts a reverse proxy for the given member ports. */
type StartReverseProxy = (
  directory: string,
  upstreams: readonly number[],
) => Promise<AsyncDisposable & { readonly ports: readonly number[] }>

async function startGrpcProxies(
  ...[directory, upstreams]: Parameters<StartReverseProxy>
): ReturnType<StartReverseProxy> {
  const proxies = await Promise.all(upstreams.map((port) => startGrpcProxy(directory, port)))
  return {
    ports: proxies.map(({ port }) => port),
    async [Symbol.asyncDispose]() {
      for (const proxy of proxies) await proxy[Symbol.asyncDispose]()
    },
  }
}

/** A generous request timeout, so that tests pass on a heavily loaded machine. */
const LONG_TIMEOUT = { timeoutMs: 30_000 }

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
  const partitions = cluster.members.map((member) => ({
    name: `${member.name} is partitioned`,
    inject: () => cluster.partition([member]).then(() => () => cluster.heal()),
  }))
  return {
    connect: (options) => closedWithTest(cluster.connect({ ...LONG_TIMEOUT, ...options })),
    proxies: [],
    faults: [...partitions, { name: 'the leader is killed', inject: killLeader }],
    [Symbol.asyncDispose]: () => cluster.close(),
  }
}

const FLAGS = [
  '--heartbeat-interval=50',
  '--election-timeout=500',
  '--bcrypt-cost=4',
  '--auth-token-ttl=1',
]

async function startProcesses(
  product: processes.Product,
  options: processes.ClusterOptions,
  links?: processes.Links,
): Promise<processes.Cluster> {
  if (links === undefined) return await processes.startCluster(product, options)
  const ports = await freePorts(options.size ?? 3)
  const cluster = await processes.createCluster((all, plan, at) => {
    const flags = [...(all.flags ?? []), `--listen-peer-urls=http://127.0.0.1:${ports[at]}`]
    return new processes.Member(product, { ...all, flags }, plan)
  }, options)
  for (const [at, { plan }] of cluster.members.entries())
    await links.forward(plan.name, plan.peerPort, ports[at]!)
  for (const member of cluster.members) member.start()
  await cluster.ready()
  for (const member of cluster.members)
    links.identify(member.plan.name, (await fetchStatus(member)).memberId.toString(16))
  return cluster
}

async function overNetwork(
  product: Product,
  size: number,
  {
    startReverseProxy,
    links,
  }: { startReverseProxy?: StartReverseProxy; links?: processes.Links } = {},
): Promise<Cluster> {
  const servers = await product.start({ size, flags: FLAGS }, links)
  const ports = servers.members.map(({ plan }) => plan.clientPort)
  const reverseProxy = await startReverseProxy?.(servers.directory, ports)
  const proxies = await Promise.all((reverseProxy?.ports ?? ports).map(startProxy))
  const endpoints = proxies.map(({ address }) => address)
  // Use a short connection timeout to speed up failover. With a single member, use a long timeout:
  // a short timeout can expire on a busy machine, and the client has no other member to try.
  const connectionTimeoutMs = size > 1 ? 500 : LONG_TIMEOUT.timeoutMs
  const network = {
    endpoints,
    connectTimeoutMs: connectionTimeoutMs,
    keepaliveTimeoutMs: connectionTimeoutMs,
  }
  const cluster: Cluster = {
    connect: (options) => closedWithTest(etcdClient({ ...network, ...LONG_TIMEOUT, ...options })),
    proxies,
    faults: [
      ...proxyFaults(proxies),
      { name: 'the leader is killed', inject: () => killLeaderOf(servers) },
      ...(links
        ? [{ name: 'the leader is partitioned', inject: () => partitionLeader(servers, links) }]
        : []),
    ],
    async [Symbol.asyncDispose]() {
      for (const part of [...proxies, reverseProxy, servers, links])
        await part?.[Symbol.asyncDispose]()
    },
  }
  try {
    for (const endpoint of endpoints) await waitUntilServing(endpoint)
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
    // This fault must run first, while clients are still connected to the first endpoint. The other
    // faults can make clients switch endpoints.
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

async function fetchStatus({ address }: processes.Member): ReturnType<EtcdClient['status']> {
  await using client = etcdClient({ endpoints: address, ...LONG_TIMEOUT })
  return await client.status()
}

function findLeader(members: readonly processes.Member[]): Promise<processes.Member> {
  return until('a leader is elected', async () => {
    for (const member of members) {
      const { leader, memberId } = await fetchStatus(member)
      if (leader === memberId) return member
    }
    return null
  })
}

/**
 * Isolates the leader from the other members, and waits until they elect a new leader. Clients can
 * still reach the old leader.
 */
async function partitionLeader(
  { members }: processes.Cluster,
  links: processes.Links,
): Promise<Heal> {
  const leader = await findLeader(members)
  const others = members.filter((member) => member !== leader)
  const heals = others.flatMap(({ plan }) => [
    links.cut(leader.plan.name, plan.name),
    links.cut(plan.name, leader.plan.name),
  ])
  await findLeader(others)
  return () => heals.forEach((heal) => heal())
}

async function killLeaderOf({ members }: processes.Cluster): Promise<Heal> {
  const leader = await findLeader(members)
  await leader.kill()
  return () => leader.restart().then(() => waitUntilServing(leader.address))
}

async function waitUntilServing(endpoints: string): Promise<void> {
  await using client = etcdClient({ endpoints, ...LONG_TIMEOUT })
  await client.get('any')
}
