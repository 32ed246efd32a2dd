/** Three members on free ports, with data in a temporary directory. */
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import {
  addressOf,
  agreedLeader,
  flagsOf,
  freePorts,
  type MemberPlan,
  type MemberProcess,
  planCluster,
  startMember,
} from '@coracle/server/processes'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'

export interface DemoMember {
  readonly name: string
  readonly address: string
  readonly client: EtcdClient
  readonly process: MemberProcess
  /** Starts a new process after a crash. */
  restart(): Promise<void>
}

/** Disposal stops all members and removes their data. */
export interface DemoCluster extends AsyncDisposable {
  readonly members: readonly DemoMember[]
  /** Resolves when all members are ready. */
  readonly ready: Promise<unknown>
  /** The leader, once all members that respond agree on it. */
  leader(): Promise<DemoMember>
}

const WAIT_MS = 20_000
const POLL_MS = 20

export async function startCluster(): Promise<DemoCluster> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-demo-'))
  const [clientPorts, peerPorts] = splitInHalf(await freePorts(6))
  const plan = planCluster({ directory, clientPorts, peerPorts })
  const start = (member: MemberPlan): MemberProcess =>
    startMember({
      program: memberProgram(),
      // Keeps the server on LevelDB in use.
      flags: [...flagsOf(plan, member), '--storage=level'],
    })
  const members = plan.members.map((member) => new Member(member, start))
  return {
    members,
    ready: Promise.all(members.map((member) => member.process.ready)),
    leader: () => until('the responding members agree on a leader', () => agreedLeader(members)),
    async [Symbol.asyncDispose]() {
      await Promise.all(members.map((member) => member[Symbol.asyncDispose]()))
      await rm(directory, { recursive: true, force: true })
    },
  }
}

class Member implements DemoMember, AsyncDisposable {
  readonly name: string
  readonly address: string
  readonly client: EtcdClient
  process: MemberProcess
  readonly #plan: MemberPlan
  readonly #start: (plan: MemberPlan) => MemberProcess

  constructor(plan: MemberPlan, start: (plan: MemberPlan) => MemberProcess) {
    this.name = plan.name
    this.address = addressOf(plan)
    this.client = etcdClient({ endpoints: this.address, waitForReady: false })
    this.process = start(plan)
    this.#plan = plan
    this.#start = start
  }

  async restart(): Promise<void> {
    await this.process.exited
    this.process = this.#start(this.#plan)
    await this.process.ready
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close()
    await this.process[Symbol.asyncDispose]()
  }
}

/** Polls until the result is not null. Rejects after a timeout. */
export async function until<Value>(what: string, ask: () => Promise<Value | null>): Promise<Value> {
  const deadline = performance.now() + WAIT_MS
  for (;;) {
    const answer = await ask()
    if (answer !== null) return answer
    if (performance.now() > deadline)
      throw new Error(`timeout after ${WAIT_MS / 1000} s, waiting until ${what}`)
    await setTimeout(POLL_MS)
  }
}

function memberProgram(): string {
  const server = new URL(import.meta.resolve('@coracle/server/processes'))
  return fileURLToPath(new URL('main.js', server))
}

function splitInHalf(ports: readonly number[]): readonly [readonly number[], readonly number[]] {
  return [ports.slice(0, ports.length / 2), ports.slice(ports.length / 2)]
}
