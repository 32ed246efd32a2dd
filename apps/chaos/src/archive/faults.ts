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

export class Runners implements AsyncDisposable {
  readonly log: string[] = []
  /** In the order of their starts, so the first is most likely the one that works. */
  readonly #children: Child[]
  readonly #start: () => Child

  constructor(flags: readonly string[], bucket: Bucket) {
    this.#start = () =>
      new Child([...coracle().command, 'backup', 'run', ...flags], {
        env: { ...process.env, ...bucket.variables },
        onLine: ({ text }) => this.log.push(text),
      })
    this.#children = [this.#start(), this.#start()]
  }

  async replaceFirst(): Promise<void> {
    await this.#children.shift()?.[Symbol.asyncDispose]()
    this.#children.push(this.#start())
  }

  /** It loses its turn, and then still writes what it has: so files overlap. */
  async pauseFirst(ms: number): Promise<void> {
    const first = this.#children.shift() as Child
    this.#children.push(first)
    first.kill('SIGSTOP')
    await setTimeout(ms)
    first.kill('SIGCONT')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#children.map((child) => child[Symbol.asyncDispose]()))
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
      random.next() < 0.6 ? runners.replaceFirst() : runners.pauseFirst(PAUSE_MS),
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
