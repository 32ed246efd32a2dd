/** Clusters of processes on this machine: of our server, and of etcd. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  addressOf,
  flagsOf,
  freePorts,
  type MemberPlan,
  planCluster,
} from '@coracle/server/processes'
import { addLearner, leadFirst } from './leader.ts'
import type { Round } from './rounds.ts'
import { cpuMsOf, diskBytesOf, memoryOf, writtenBytesOf } from './usage.ts'

interface ServerProcess {
  readonly pid: number
  end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void>
}

/** A server with etcd's API and flags. */
export interface Product {
  readonly name: string
  start(flags: readonly string[]): ServerProcess
}

export const CORACLE: Product = {
  name: 'Coracle',
  start(flags) {
    const processes = import.meta.resolve('@coracle/server/processes')
    const program = fileURLToPath(new URL('main.js', processes))
    return run(process.execPath, [program, ...flags])
  },
}

/** The etcd on the path, or null. */
export async function findEtcd(): Promise<Product | null> {
  const version = await versionOfEtcd()
  if (version === null) return null
  return { name: `etcd ${version}`, start: (flags) => run('etcd', [...flags, '--logger=zap']) }
}

/**
 * In the session of this process: Linux schedules sessions as groups (`sched_autogroup_enabled`), so servers in
 * sessions of their own would wait longer for a processor.
 */
function run(program: string, args: readonly string[]): ServerProcess {
  const child = spawn(program, [...args, '--log-level=error'], { stdio: 'ignore' })
  const exited = once(child, 'exit')
  return {
    pid: child.pid ?? 0,
    async end(signal) {
      child.kill(signal)
      await exited
    },
  }
}

async function versionOfEtcd(): Promise<string | null> {
  const child = spawn('etcd', ['--version'], { stdio: ['ignore', 'pipe', 'ignore'] })
  let text = ''
  child.stdout.on('data', (chunk: Buffer) => (text += chunk.toString()))
  return new Promise((resolve) => {
    child.once('error', () => resolve(null))
    child.once('close', () => resolve(/^etcd Version: (\S+)/.exec(text)?.[1] ?? null))
  })
}

export interface Learner extends AsyncDisposable {
  /** The client address. */
  readonly address: string
  readonly pid: number
}

/** Running members with data on the disk and fsync. */
export interface Cluster extends AsyncDisposable {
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
  const directory = await mkdtemp(join(tmpdir(), 'coracle-bench-'))
  const ports = await freePorts(2 * size + 2)
  const withLearner = planCluster({
    directory,
    clientPorts: ports.slice(0, size + 1),
    peerPorts: ports.slice(size + 1),
    flags,
  })
  const plan = { ...withLearner, members: withLearner.members.slice(0, size) }
  const addresses = plan.members.map(addressOf)
  const start = (): readonly ServerProcess[] =>
    plan.members.map((member) => product.start(flagsOf(plan, member)))
  let members = start()
  const end = (signal: 'SIGKILL' | 'SIGTERM'): Promise<unknown> =>
    Promise.all(members.map((member) => member.end(signal)))
  const dispose = async (): Promise<void> => {
    await end('SIGKILL')
    await rm(directory, { recursive: true })
  }
  try {
    await leadFirst(addresses)
  } catch (error) {
    await dispose()
    throw error
  }
  return {
    addresses,
    leader: addresses[0] ?? '',
    cpuMs: () => Promise.all(members.map(({ pid }) => cpuMsOf(pid))),
    memory: () => Promise.all(members.map(({ pid }) => memoryOf(pid))),
    writtenBytes: () => Promise.all(members.map(({ pid }) => writtenBytesOf(pid))),
    diskBytes: () => diskBytesOf(directory),
    async join() {
      const learner = withLearner.members[size] as MemberPlan
      const remove = await addLearner(addresses[0] ?? '', `http://127.0.0.1:${learner.peerPort}`)
      const joining = [...flagsOf(withLearner, learner), '--initial-cluster-state=existing']
      const running = product.start(joining)
      return {
        address: addressOf(learner),
        pid: running.pid,
        async [Symbol.asyncDispose]() {
          await running.end('SIGKILL')
          await remove()
          await rm(learner.dataDir, { recursive: true })
        },
      }
    },
    async killLeader() {
      await members[0]?.end('SIGKILL')
      return () => {
        members = members.with(0, product.start(flagsOf(plan, plan.members[0] as MemberPlan)))
      }
    },
    async restart(signal) {
      await end(signal)
      members = start()
    },
    [Symbol.asyncDispose]: dispose,
  }
}

/** A cluster of each product. */
export async function startClusters(
  [ours, etcd]: Round<Product>,
  size: number,
  flags: readonly string[] = [],
): Promise<AsyncDisposable & { readonly all: Round<Cluster> }> {
  const own = await startCluster(ours, size, flags)
  const theirs = etcd === undefined ? null : await startCluster(etcd, size, flags)
  return {
    all: theirs === null ? [own] : [own, theirs],
    async [Symbol.asyncDispose]() {
      await own[Symbol.asyncDispose]()
      await theirs?.[Symbol.asyncDispose]()
    },
  }
}
