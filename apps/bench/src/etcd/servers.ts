/** Clusters of processes on this machine: of our server, and of etcd. */
import { spawnSync } from 'node:child_process'
import { rm } from 'node:fs/promises'
import {
  type Child,
  coracle,
  createCluster,
  Member,
  planMember,
  type Product,
} from '@coracle/tooling-processes'
import { addLearner, leadFirst } from './leader.ts'
import type { Round } from './rounds.ts'
import { cpuMsOf, diskBytesOf, memoryOf, writtenBytesOf } from './usage.ts'

export type { Product }

/**
 * In the session of this process, as etcd is: Linux schedules sessions as groups (`sched_autogroup_enabled`), so
 * servers in sessions of their own would wait longer for a processor.
 */
export const CORACLE: Product = {
  name: 'Coracle',
  get command() {
    // As the image and the archives start it.
    return coracle().command.toSpliced(1, 0, '--max-semi-space-size=8')
  },
}

/** The etcd on the path, or null. */
export function findEtcd(): Product | null {
  const { stdout } = spawnSync('etcd', ['--version'])
  const version = /^etcd Version: (\S+)/.exec(String(stdout))?.[1]
  if (version === undefined) return null
  return { name: `etcd ${version}`, command: ['etcd', '--logger=zap'] }
}

export interface Learner extends AsyncDisposable {
  /** The client address. */
  readonly address: string
  readonly process: Child
}

/** Running members with data on the disk and fsync. */
export interface Cluster extends AsyncDisposable {
  /** That of the product. */
  readonly name: string
  /** The client addresses. */
  readonly addresses: readonly string[]
  /** The first member, which leads after the start. */
  readonly leader: string
  /** The CPU time of each member so far. */
  cpuMs(): Promise<readonly number[]>
  /** The resident memory of each member, in bytes. */
  memory(): Promise<readonly number[]>
  /** What each member has written to the disk so far. */
  writtenBytes(): Promise<readonly number[]>
  /** The size of all data directories. */
  diskBytes(): Promise<number>
  /** Adds a learner and starts it. Disposal removes it. */
  join(): Promise<Learner>
  /** Ends the first member with SIGKILL. Resolves with the function that starts it again. */
  killLeader(): Promise<() => void>
  /** Ends all members with this signal, and starts them again. Does not wait until they are ready. */
  restart(signal: 'SIGKILL' | 'SIGTERM'): Promise<void>
}

/** Resolves when the first member leads. */
export async function startCluster(
  product: Product,
  size: number,
  flags: readonly string[] = [],
): Promise<Cluster> {
  const quiet = [...flags, '--log-level=error']
  const cluster = await createCluster((all, plan) => new Member(product, all, plan).start(), {
    prefix: 'coracle-bench-',
    size,
    flags: quiet,
  })
  const { directory, members } = cluster
  const [first] = members as [Member]
  const addresses = members.map(({ address }) => address)
  const ofEach = (measure: (pid: number) => Promise<number>) => () =>
    Promise.all(members.map(({ process }) => measure(process.pid)))
  try {
    // At this level of the log, members do not say when they are ready.
    const leads = leadFirst(addresses)
    await Promise.all(members.map(({ process }) => process.started(leads)))
  } catch (error) {
    await cluster[Symbol.asyncDispose]()
    throw error
  }
  return {
    name: product.name,
    addresses,
    leader: first.address,
    cpuMs: ofEach(cpuMsOf),
    memory: ofEach(memoryOf),
    writtenBytes: ofEach(writtenBytesOf),
    diskBytes: () => diskBytesOf(directory),
    async join() {
      const plan = await planMember(directory, { name: `infra${size + 1}` })
      const all = { members: [...members.map((each) => each.plan), plan], flags: quiet }
      const learner = new Member(product, all, plan)
      const remove = await addLearner(first.address, learner.peerUrl)
      learner.start({ flags: ['--initial-cluster-state=existing'] })
      return {
        address: learner.address,
        process: learner.process,
        async [Symbol.asyncDispose]() {
          await learner.kill()
          await remove()
          await rm(plan.dataDir, { recursive: true, force: true })
        },
      }
    },
    async killLeader() {
      await first.kill()
      return () => first.start()
    },
    async restart(signal) {
      await Promise.all(members.map((each) => (signal === 'SIGKILL' ? each.kill() : each.stop())))
      for (const member of members) member.start()
    },
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}

/** A cluster of each product. */
export async function startClusters(
  [ours, other]: Round<Product>,
  size: number,
  flags: readonly string[] = [],
): Promise<AsyncDisposable & { readonly all: Round<Cluster> }> {
  const own = await startCluster(ours, size, flags)
  const theirs = other === undefined ? null : await startCluster(other, size, flags)
  return {
    all: theirs === null ? [own] : [own, theirs],
    async [Symbol.asyncDispose]() {
      await own[Symbol.asyncDispose]()
      await theirs?.[Symbol.asyncDispose]()
    },
  }
}
