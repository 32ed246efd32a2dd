import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type MemberProcess, spawnMember } from '../member-process.ts'

const POSITIONS = [0, 1, 2]
const POLL_MS = 25
/** dragonboat needs time to complete a round of transfers before the next one. */
const SPREAD_POLL_MS = 100
const TIMEOUT_MS = 60_000

export interface System {
  readonly program: string
  /** The arguments before those that member.ts describes as `GROUPS DIRECTORY POSITION`. */
  readonly args: readonly string[]
  readonly addresses: readonly string[]
}

/** Three processes that run the same groups, and implement the protocol of member.ts. */
export class GroupCluster implements AsyncDisposable {
  readonly #system: System
  readonly #groups: number
  readonly #directory: string
  /** The running processes by position. */
  readonly #members = new Map<number, MemberProcess>()

  private constructor(system: System, groups: number, directory: string) {
    this.#system = system
    this.#groups = groups
    this.#directory = directory
  }

  /** Starts no process yet. */
  static async create(system: System, groups: number): Promise<GroupCluster> {
    return new GroupCluster(system, groups, await mkdtemp(join(tmpdir(), 'coracle-bench-')))
  }

  get pids(): readonly number[] {
    return Array.from(this.#members.values(), ({ pid }) => pid)
  }

  /** Starts the processes that are not running, and waits until they have started their groups. */
  async start(): Promise<void> {
    const { program, args, addresses } = this.#system
    const missing = POSITIONS.filter((position) => !this.#members.has(position))
    const starting = missing.map((position) => {
      const own = [`${this.#groups}`, join(this.#directory, `${position}`), `${position}`]
      const member = spawnMember(program, [...args, ...own, ...addresses])
      this.#members.set(position, member)
      return member.readLine()
    })
    await Promise.all(starting)
  }

  async kill(position: number): Promise<void> {
    await this.#members.get(position)?.kill('SIGKILL')
    this.#members.delete(position)
  }

  /** Sends a request to every running process, and returns the responses by position. */
  async request(line: string): Promise<readonly (readonly number[])[]> {
    const responses = POSITIONS.map(async (position) => {
      const member = this.#members.get(position)
      if (member === undefined) return []
      member.writeLine(line)
      return JSON.parse(await member.readLine()) as number[]
    })
    return await Promise.all(responses)
  }

  /** Waits until a running process leads each group. */
  async awaitLeaders(): Promise<void> {
    await poll('a group has no leader', POLL_MS, async () => {
      const leaders = await this.request('leaders')
      return new Set(leaders.flat()).size === this.#groups
    })
  }

  /** Waits until the preferred process leads each group. */
  async spreadLeaders(): Promise<void> {
    await poll('the leaders have not spread', SPREAD_POLL_MS, async () => {
      await this.request('spread')
      const leaders = await this.request('leaders')
      const preferred = leaders.flatMap((groups, position) =>
        groups.filter((group) => group % POSITIONS.length === position),
      )
      return preferred.length === this.#groups
    })
  }

  /** Returns the proposals per second of all groups together. */
  async rate(seconds: number): Promise<number> {
    const rates = await this.request(`propose ${seconds}`)
    return rates.flat().reduce((total, rate) => total + rate, 0)
  }

  /** Returns the highest term of each group. */
  async terms(): Promise<readonly number[]> {
    const responses = await this.request('terms')
    return Array.from({ length: this.#groups }, (_, group) =>
      Math.max(...responses.map((terms) => terms[group] ?? 0)),
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(POSITIONS.map((position) => this.kill(position)))
    await rm(this.#directory, { recursive: true, maxRetries: 5 })
  }
}

async function poll(
  failure: string,
  intervalMs: number,
  isDone: () => Promise<boolean>,
): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS
  while (!(await isDone())) {
    if (performance.now() > deadline) throw new Error(`${failure} after ${TIMEOUT_MS} ms`)
    await sleep(intervalMs)
  }
}
