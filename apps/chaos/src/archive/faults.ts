/** Fault injection for backup agents, members and the bucket. */
import { setTimeout } from 'node:timers/promises'
import type { EtcdClient } from '@coracle/etcd-client'
import {
  type Bucket,
  type BucketFault,
  Child,
  coracle,
  type Member,
} from '@coracle/tooling-processes'
import type { Random } from '../random.ts'
import { until } from '../until.ts'

export class Runners implements AsyncDisposable {
  readonly log: string[] = []
  readonly #command: readonly string[]
  readonly #env: NodeJS.ProcessEnv
  readonly #children: Child[] = []
  #working: Child | null = null

  constructor(flags: readonly string[], bucket: Bucket) {
    this.#command = [...coracle().command, 'backup', 'run', ...flags]
    this.#env = { ...process.env, ...bucket.variables }
    this.#start()
    this.#start()
  }

  async kill(): Promise<void> {
    const victim = await this.#takeWorking()
    await victim[Symbol.asyncDispose]()
    this.#start()
  }

  /**
   * Pauses the active backup agent until its lease expires. The resumed agent uploads its buffered
   * changes, so the archive ends up with overlapping revision ranges.
   */
  async pause(ms: number): Promise<void> {
    const victim = await this.#takeWorking()
    victim.kill('SIGSTOP')
    await setTimeout(ms)
    this.#working ??= victim
    victim.kill('SIGCONT')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#children.map((child) => child[Symbol.asyncDispose]()))
  }

  #start(): void {
    const child = new Child(this.#command, {
      env: this.#env,
      onLine: ({ text }) => {
        this.log.push(text)
        if (text.includes('info backing up to')) this.#working = child
      },
    })
    this.#children.push(child)
  }

  /** Waits for an active agent, so that agents on a slow machine are not killed during startup. */
  async #takeWorking(): Promise<Child> {
    const working = await until('a runner works', () => Promise.resolve(this.#working))
    this.#working = null
    return working
  }
}

interface Victims {
  readonly members: readonly Member[]
  readonly client: EtcdClient
  readonly runners: Runners
  readonly bucket: Bucket
}

const BUCKET_FAULTS: readonly BucketFault[] = ['fail', 'lose', 'cut', 'slow']
/** Longer than the backup agent's lease TTL. */
const PAUSE_MS = 11_500

/**
 * Injects independent faults into members, backup agents and the bucket. Returns a summary of the
 * fault counts.
 */
export async function injectFaults(
  { members, client, runners, bucket }: Victims,
  random: Random,
  signal: AbortSignal,
): Promise<string> {
  const repeat = async (what: string, fault: () => Promise<unknown>): Promise<string> => {
    for (let count = 0; ; count++) {
      await Promise.allSettled([setTimeout(random.between(1_000, 6_000), null, { signal })])
      if (signal.aborted) return `${count} ${what}`
      await fault()
    }
  }
  const counts = await Promise.all([
    repeat('kills of members', async () => {
      const member = random.pick(members)
      await member.kill()
      await member.restart()
    }),
    repeat('kills and pauses of runners', () =>
      random.next() < 0.6 ? runners.kill() : runners.pause(PAUSE_MS),
    ),
    repeat('outages of the bucket', async () => {
      const fault = random.pick(BUCKET_FAULTS)
      bucket.fault = () => fault
      await setTimeout(random.between(500, 4_000))
      bucket.fault = () => null
    }),
    // Keep enough history that the agents rarely miss revisions. Compaction may fail early in the
    // run or while a member is down.
    repeat('attempts to compact', () =>
      Promise.allSettled([
        client.status().then(({ revision }) => client.compact(Math.max(revision - 8_000, 1))),
      ]),
    ),
  ])
  return counts.join(', ')
}
