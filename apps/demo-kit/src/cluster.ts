/** Runs each member as a child process, with its data in a temporary directory. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Flags, HOST, MAX_MEMBERS, type MemberConfig } from './config.ts'

export const INITIAL_MEMBERS: readonly string[] = ['n1', 'n2', 'n3']
const RETRY_TIMEOUT_MS = 60_000

export class LocalCluster implements AsyncDisposable {
  readonly flags: Flags
  /** Aborted when the demo is interrupted. */
  readonly signal: AbortSignal
  readonly processes: Map<string, ChildProcess> = new Map()
  readonly directory: string = mkdtempSync(join(tmpdir(), 'coracle-demo-'))
  readonly #program: string
  readonly #started = new Set<string>()

  constructor(program: string, flags: Flags, signal: AbortSignal) {
    this.#program = program
    this.flags = flags
    this.signal = signal
  }

  url(id: string): string {
    return `http://${HOST}:${this.#ports(id).httpPort}`
  }

  raftAddress(id: string): string {
    return `${HOST}:${this.#ports(id).raftPort}`
  }

  /** Resolves when the member accepts requests. `extra` is added to its configuration. */
  async start(id: string, extra: object = {}): Promise<void> {
    const ports = this.#ports(id)
    for (const port of Object.values(ports)) await checkPort(port)
    this.signal.throwIfAborted()
    const peers = INITIAL_MEMBERS.map((peer) => ({ id: peer, address: this.raftAddress(peer) }))
    const { storage, transport } = this.flags
    const directory = join(this.directory, id)
    const isFirstStart = !this.#started.has(id)
    this.#started.add(id)
    const config: MemberConfig = {
      id,
      storage,
      transport,
      directory,
      isFirstStart,
      peers,
      ...ports,
    }
    const child = fork(this.#program, [JSON.stringify({ ...config, ...extra })], { execArgv: [] })
    this.processes.set(id, child)
    child.on('exit', () => this.processes.delete(id))
    const [message] = await Promise.race([once(child, 'message'), once(child, 'exit')])
    if (message !== 'ready') throw new Error(`${id} exited during startup`)
  }

  /** Resolves with the member's exit code, or with null if it was killed or is not running. */
  async exited(id: string): Promise<number | null> {
    const child = this.processes.get(id)
    if (child !== undefined) await once(child, 'exit')
    return child?.exitCode ?? null
  }

  async kill(id: string): Promise<void> {
    this.processes.get(id)?.kill('SIGKILL')
    await this.exited(id)
  }

  /** Sends a request such as `GET /status`, and returns the body of a successful response. */
  async request(id: string, line: string, body: string | null = null): Promise<string> {
    const [method = '', path] = line.split(' ')
    const response = await fetch(`${this.url(id)}${path}`, { method, body })
    const text = await response.text()
    if (!response.ok) throw new Error(`${line} failed on ${id}: ${text.trim()}`)
    return text
  }

  /** Retries an idempotent step, which may fail during an election. */
  async retry<Result>(step: () => Promise<Result>): Promise<Result> {
    const deadline = performance.now() + RETRY_TIMEOUT_MS
    for (;;) {
      try {
        return await step()
      } catch (error) {
        if (performance.now() > deadline) throw error
        await sleep(100, null, { signal: this.signal })
      }
    }
  }

  findLeader(): Promise<{ readonly id: string; readonly voters: readonly string[] }> {
    return this.retry(async () => {
      for (const id of this.processes.keys()) {
        const status = await this.request(id, 'GET /status')
        const { role, voters } = JSON.parse(status) as { role: string; voters: string[] }
        if (role === 'leader') return { id, voters }
      }
      throw new Error('no leader was elected')
    })
  }

  /** Starts a new member, and resolves when it has caught up and is a voter. */
  async addMember(id: string, extra: object = {}): Promise<void> {
    await this.start(id, extra)
    await this.retry(async () => {
      const leader = await this.findLeader()
      await this.request(leader.id, `PUT /members/${id}`, this.raftAddress(id))
    })
  }

  async removeMember(id: string): Promise<void> {
    await this.retry(async () => {
      const leader = await this.findLeader()
      if (leader.voters.includes(id)) await this.request(leader.id, `DELETE /members/${id}`)
      if (this.processes.has(id)) throw new Error(`${id} did not exit after its removal`)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.processes.keys()].map((id) => this.kill(id)))
    rmSync(this.directory, { recursive: true })
  }

  #ports(id: string): Pick<MemberConfig, 'httpPort' | 'raftPort'> {
    const httpPort = this.flags.port + Number(id.slice(1)) - 1
    return { httpPort, raftPort: httpPort + MAX_MEMBERS }
  }
}

async function checkPort(port: number): Promise<void> {
  const server = createServer((socket) => socket.destroy())
  await once(server.listen(port, HOST), 'listening').catch((cause: Error) => {
    throw new Error(`${cause.message}: choose other ports with --port`, { cause })
  })
  await once(server.close(), 'close')
}
