/** The runners of the backup, and what happens to them, to the members and to the bucket. */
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

  /** It loses its turn, and then still writes what it has: so files overlap. */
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

  /** Otherwise, on a slow machine, most runners would be killed before they have begun. */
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
/** Longer than the lease of a runner. */
const PAUSE_MS = 3_500

/** Members, runners and the bucket fail independently of each other. Resolves with how often each did. */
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
    // Far enough behind that the runners are rarely overtaken. It fails if it is too early, or a member is down.
    repeat('attempts to compact', () =>
      Promise.allSettled([
        client.status().then(({ revision }) => client.compact(Math.max(revision - 8_000, 1))),
      ]),
    ),
  ])
  return counts.join(', ')
}
