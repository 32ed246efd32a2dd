/** Kills members with SIGKILL while different types of requests are in flight. */
import { setTimeout } from 'node:timers/promises'
import { until } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { KINDS, type Work } from '../../support/kills.ts'
import {
  expectAllHold,
  putSomewhere,
  startCluster,
  type TestCluster,
  type TestMember,
} from '../../support/members.ts'

let cluster: TestCluster
beforeAll(async () => {
  // Use short Raft timeouts to speed up the many elections in these tests.
  cluster = await startCluster({ flags: ['--heartbeat-interval=50', '--election-timeout=500'] })
})
afterAll(() => cluster[Symbol.asyncDispose]())

/** Number of acknowledged operations to wait for before and after the kill. */
const ENOUGH = 5

describe('when a member is killed with SIGKILL', () => {
  test.each(Object.entries(KINDS))(
    'the cluster stays consistent and loses no acknowledged operations (workload: %s)',
    async (name, [victim, kind]) => {
      const work = await kind(cluster)
      const load = startLoad(work, name)
      await load.acknowledged(ENOUGH)
      const gone = await find(victim)
      gone.process.kill('SIGKILL')
      await load.acknowledged(ENOUGH)
      await gone.restart()
      await load.acknowledged(1)
      const written = await load.stop()
      // A linearizable read of all keys proves that the member has caught up.
      await expectAllHold(cluster.members, `load/${name}/`, written)
      for (const member of cluster.members) await work.check(member)
      await work.cleanUp?.()
      await putSomewhere(cluster.members, `${name}/after`, 'served')
      expect(load.count).toBeGreaterThan(2 * ENOUGH)
    },
  )
})

test('requests to followers succeed exactly once when the leader is killed', async () => {
  const leader = await cluster.leader()
  const survivors = cluster.members.filter((member) => member !== leader)
  const revisions: number[] = []
  const work = async ({ client }: TestMember, key: string): Promise<void> => {
    for (let i = 0; i < 2 * ENOUGH; i++) {
      if (revisions.push((await client.put(key, `${i}`)).revision) === 4 * ENOUGH)
        leader.process.kill('SIGKILL')
      expect((await client.get(key))?.text).toBe(`${i}`)
    }
  }
  await Promise.all(
    survivors.flatMap((member) => [1, 2, 3].map((n) => work(member, `${member.plan.name}/${n}`))),
  )
  expect(Math.max(...revisions) - Math.min(...revisions) + 1).toBe(revisions.length)
  await leader.restart()
})

async function find(victim: 'leader' | 'follower'): Promise<TestMember> {
  const leader = await cluster.leader()
  if (victim === 'leader') return leader
  return cluster.members.find((member) => member !== leader) as TestMember
}

interface Load {
  readonly count: number
  /** Resolves after `more` additional operations are acknowledged. */
  acknowledged(more: number): Promise<void>
  /** Stops the load and returns the acknowledged writes. */
  stop(): Promise<ReadonlyMap<string, string>>
}

/** Runs the operations sequentially while a background client writes continuously. */
function startLoad(work: Work, name: string): Load {
  const written = new Map<string, string>()
  const over = new AbortController()
  let count = 0
  let lastError: unknown = null
  const doWork = async (): Promise<void> => {
    for (let i = 0; !over.signal.aborted; i++) {
      try {
        await work.act(i)
        count += 1
      } catch (error) {
        lastError = error
        await setTimeout(5)
      }
    }
  }
  const write = async (): Promise<void> => {
    for (let i = 0; !over.signal.aborted; i++) {
      const member = cluster.members[i % 3] as TestMember
      const key = `load/${name}/${i}`
      const put = member.client.put(key, 'written', { timeoutMs: 1_000 })
      await put.then(() => written.set(key, 'written')).catch(() => {})
    }
  }
  const running = Promise.all([doWork(), write()])
  return {
    get count() {
      return count
    },
    async acknowledged(more) {
      const wanted = count + more
      const isDone = (): Promise<true | null> => Promise.resolve(count >= wanted || null)
      await until(`${more} more are acknowledged`, isDone).catch((error: unknown) => {
        throw new Error(`the last refusal: ${String(lastError)}`, { cause: error })
      })
    },
    async stop() {
      over.abort()
      await running
      return written
    },
  }
}
