import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type MemberProcess, spawnMember } from '../member-process.ts'
import { SECONDS } from './settings.ts'

export const POSITIONS: readonly number[] = [0, 1, 2]
const POLL_MS = 25
/** dragonboat needs time to complete a round of transfers before the next one. */
const SPREAD_POLL_MS = 100
/** A poll visits every group, so it must be rare enough not to load the processes. */
const POLL_MS_PER_GROUP = 0.05

/** The system did not reach the expected state. The cluster can still be used. */
export class TimeLimitError extends Error {}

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

  /** Starts the processes that are not running, and waits until they accept requests. */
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

  /** Creates the groups, and waits until they run. */
  async createGroups(): Promise<void> {
    await this.request('create')
    await this.awaitRunning()
  }

  async killAll(): Promise<void> {
    await Promise.all(POSITIONS.map((position) => this.kill(position)))
  }

  async kill(position: number): Promise<void> {
    await this.#members.get(position)?.kill('SIGKILL')
    this.#members.delete(position)
  }

  /** Sends a request to the running processes, and returns the responses by position. */
  async request(
    line: string,
    positions: readonly number[] = POSITIONS,
  ): Promise<readonly (readonly number[])[]> {
    const responses = positions.map(async (position) => {
      const member = this.#members.get(position)
      if (member === undefined) return []
      member.writeLine(line)
      return JSON.parse(await member.readLine()) as number[]
    })
    return await Promise.all(responses)
  }

  /** Waits until every group runs on every process, and has a leader. */
  async awaitRunning(): Promise<void> {
    await this.#pollGroups('groups ran with a leader', POLL_MS, async () => {
      const running = await this.request('running')
      return Math.min(...running.flat(), await this.#countLed())
    })
  }

  /** Waits until a running process leads each group. */
  async awaitLeaders(): Promise<void> {
    await this.#pollGroups('groups had a leader', POLL_MS, () => this.#countLed())
  }

  /** Waits until the status of every host allows the next restart. */
  async awaitSettled(): Promise<void> {
    await this.#pollGroups('groups had settled', POLL_MS, async () => {
      const unsettled = await this.request('unsettled')
      return this.#groups - unsettled.flat().reduce((total, count) => total + count, 0)
    })
  }

  /** Waits until every process has unloaded every group. Only a stall ends the wait. */
  async awaitUnloaded(): Promise<void> {
    const count = async (): Promise<number> => Math.min(...(await this.request('unloaded')).flat())
    const what = 'groups were unloaded'
    await poll({ what, total: this.#groups, intervalMs: 1_000, limitSeconds: Infinity }, count)
  }

  /** Waits until the preferred process leads each group. */
  async spreadLeaders(): Promise<void> {
    await this.#pollGroups('groups had their preferred leader', SPREAD_POLL_MS, async () => {
      await this.request('spread')
      const leaders = await this.request('leaders')
      const preferred = leaders.flatMap((groups, position) =>
        groups.filter((group) => group % POSITIONS.length === position),
      )
      return preferred.length
    })
  }

  /** Proposes on a group's preferred leader, and retries until a proposal is applied. */
  async write(group: number): Promise<void> {
    const attempt = async (): Promise<number> =>
      (await this.request(`write ${group}`)).flat().length
    await poll({ what: 'writes succeeded', total: 1, intervalMs: POLL_MS }, attempt)
  }

  /** Returns the proposals per second of the first `activeGroups` groups together. */
  async rate(seconds: number, activeGroups: number = this.#groups): Promise<number> {
    const rates = await this.request(`propose ${seconds} ${activeGroups}`)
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
    await this.killAll()
    await rm(this.#directory, { recursive: true, maxRetries: 5 })
  }

  async #countLed(): Promise<number> {
    return new Set((await this.request('leaders')).flat()).size
  }

  #pollGroups(what: string, minIntervalMs: number, count: () => Promise<number>): Promise<void> {
    const intervalMs = Math.max(minIntervalMs, this.#groups * POLL_MS_PER_GROUP)
    return poll({ what, total: this.#groups, intervalMs }, count)
  }
}

interface Goal {
  readonly what: string
  readonly total: number
  readonly intervalMs: number
  readonly limitSeconds?: number
}

/** Waits until `count` returns the total. Gives up at the time limit, or once it stops increasing. */
async function poll(
  { what, total, intervalMs, limitSeconds = SECONDS.limit }: Goal,
  count: () => Promise<number>,
): Promise<void> {
  const began = performance.now()
  let best = { count: -Infinity, seconds: 0 }
  for (let current = await count(); current !== total; current = await count()) {
    const seconds = (performance.now() - began) / 1_000
    if (current > best.count) best = { count: current, seconds }
    if (seconds > limitSeconds || seconds - best.seconds > SECONDS.stall)
      throw new TimeLimitError(`${current} of ${total} ${what} after ${Math.round(seconds)} s`)
    await sleep(intervalMs)
  }
}
