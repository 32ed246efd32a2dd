/** Three members whose peer traffic passes through slow links. Clients connect directly. */
import { createCluster, Member, type Product } from '@coracle/tooling-processes'
import { SlowLink, type SlowProxy, startSlowProxy } from '@coracle/tooling-test-support'
import { leadFirst } from '../etcd/leader.ts'
import { findCaller } from './sockets.ts'

export interface Network {
  readonly roundTripMs: number
  /** Bandwidth in each direction between two members, shared by all their connections. */
  readonly mbitPerSecond: number
}

export interface WanCluster extends AsyncDisposable {
  /** The client addresses, starting with the leader's. */
  readonly addresses: readonly string[]
  /** Applies the given latency and bandwidth limit to the links, which initially have neither. */
  restrict(network: Network): void
}

export async function startWanCluster(product: Product): Promise<WanCluster> {
  const cluster = await createCluster((all, plan) => new Member(product, all, plan), {
    prefix: 'coracle-bench-',
    flags: ['--log-level=error'],
  })
  const { members } = cluster
  const addresses = members.map(({ address }) => address)
  const links = members.map(() => members.map(() => new SlowLink()))
  const proxies: SlowProxy[] = []
  const dispose = async (): Promise<void> => {
    for (const proxy of proxies) proxy[Symbol.dispose]()
    await cluster[Symbol.asyncDispose]()
  }
  try {
    const pids: number[] = []
    for (const [to, { peerUrl }] of members.entries()) {
      const proxy = await startSlowProxy(peerUrl, (socket) => {
        const from = findCaller(socket, pids)
        const [toServer, toClient] = [links[from]?.[to], links[to]?.[from]]
        return toServer && toClient ? { toServer, toClient } : null
      })
      proxies.push(proxy)
    }
    const urls = proxies.map(({ address }) => `http://${address}`)
    const initial = members.map(({ plan }, at) => `${plan.name}=${urls[at]}`).join()
    for (const [at, member] of members.entries()) {
      const flags = [`--initial-advertise-peer-urls=${urls[at]}`, `--initial-cluster=${initial}`]
      pids.push(member.start({ flags }).process.pid)
    }
    const leads = leadFirst(addresses)
    await Promise.all(members.map(({ process }) => process.started(leads)))
  } catch (error) {
    await dispose()
    throw error
  }
  return {
    addresses,
    restrict({ roundTripMs, mbitPerSecond }) {
      for (const link of links.flat()) {
        link.delayMs = roundTripMs / 2
        link.bytesPerMs = (mbitPerSecond * 1_000) / 8
      }
    },
    [Symbol.asyncDispose]: dispose,
  }
}
