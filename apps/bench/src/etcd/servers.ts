/** Starts local Coracle and etcd clusters. */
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
import { cpuMsOf, diskBytesOf, memoryOf, preciseCpuMsOf, writtenBytesOf } from './usage.ts'

export type { Product }

/**
 * Run Coracle in this process's session, like etcd. Linux schedules each session as a group
 * (`sched_autogroup_enabled`), so a detached server would wait longer for the CPU.
 */
export const CORACLE: Product = {
  name: 'Coracle',
  get command() {
    // Use the same V8 flag as the container image and release archives.
    return coracle().command.toSpliced(1, 0, '--max-semi-space-size=8')
  },
}

/** Looks up etcd on the PATH. Returns null if it is not installed. */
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

/** A running cluster with on-disk storage and fsync enabled. */
export interface Cluster extends AsyncDisposable {
  /** The product name. */
  readonly name: string
  /** The client addresses. */
  readonly addresses: readonly string[]
  /** Address of the first member, which is the initial leader. */
  readonly leader: string
  /** Cumulative CPU time per member. */
  cpuMs(): Promise<readonly number[]>
  /** Cumulative CPU time of each member's live threads, for short measurements. */
  preciseCpuMs(): Promise<readonly number[]>
  /** The resident memory of each member, in bytes. */
  memory(): Promise<readonly number[]>
  /** Cumulative bytes written to disk per member. */
  writtenBytes(): Promise<readonly number[]>
  /** The size of all data directories. */
  diskBytes(): Promise<number>
  /** Adds and starts a learner. Disposing the result removes the learner from the cluster. */
  join(): Promise<Learner>
  /** Kills the first member with SIGKILL and returns a function that restarts it. */
  killLeader(): Promise<() => void>
  /** Stops all members with the given signal and restarts them, without waiting for readiness. */
  restart(signal: 'SIGKILL' | 'SIGTERM'): Promise<void>
}

/** Starts a cluster and waits until the first member is the leader. */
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
    // The readiness message is suppressed at this log level, so poll instead.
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
    preciseCpuMs: ofEach(preciseCpuMsOf),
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

/** Starts one cluster per product. */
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
