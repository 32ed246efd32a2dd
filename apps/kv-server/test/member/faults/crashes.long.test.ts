import { concurrently } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { listTexts } from '../../support/direct-client.ts'
import {
  expectAllHold,
  putSomewhere,
  SHORT_TIMEOUTS,
  startCluster,
  type TestCluster,
  type TestMember,
} from '../../support/members.ts'

// The cluster is shared, so each test must restart any members that it stops.
let cluster: TestCluster
beforeAll(async () => {
  cluster = await startCluster({ flags: SHORT_TIMEOUTS })
})
afterAll(() => cluster[Symbol.asyncDispose]())

describe('crash recovery after SIGKILL', () => {
  test('no acknowledged write is lost if the leader is killed under write load', async () => {
    const { members } = cluster
    const acknowledged = new Map<string, string>()
    const write = async (i: number): Promise<void> => {
      await putSomewhere(members, `test0/${i}`, `value ${i}`)
      acknowledged.set(`test0/${i}`, `value ${i}`)
    }
    await concurrently(100, 20, write)
    const leader = await cluster.leader()
    await concurrently(300, 20, async (i) => {
      if (i === 100) leader.process.kill('SIGKILL')
      await write(1_000 + i)
    })
    const newLeader = await cluster.leader()
    expect(newLeader).not.toBe(leader)
    await expectAllHold(survivorsOf(members, leader), 'test0/', acknowledged)
    await leader.restart()
    await expectAllHold(members, 'test0/', acknowledged)
    expect(acknowledged.size).toBe(400)
  })

  test('the cluster recovers its data after all members are killed', async () => {
    const { members } = cluster
    const acknowledged = new Map<string, string>()
    await concurrently(100, 20, async (i) => {
      await putSomewhere(members, `test1/${i}`, `value ${i}`)
      acknowledged.set(`test1/${i}`, `value ${i}`)
    })
    await Promise.all(members.map((member) => member.kill()))
    await Promise.all(members.map((member) => member.restart()))
    await expectAllHold(members, 'test1/', acknowledged)
  })

  test('does not acknowledge writes until quorum is restored', async () => {
    const { members } = cluster
    const leader = await cluster.leader()
    const followers = survivorsOf(members, leader)
    await Promise.all(followers.map((member) => member.kill()))
    // Either the client or the server may time out first.
    const tooLate = /deadline exceeded|request timed out/
    await expect(leader.client.put('lonely', '1', { timeoutMs: 2_500 })).rejects.toThrow(tooLate)
    await expect(listTexts(leader.client, 'lonely', { timeoutMs: 500 })).rejects.toThrow(tooLate)
    expect(await listTexts(leader.client, 'none', { serializable: true })).toEqual(new Map())
    const [first, second] = followers as [TestMember, TestMember]
    await first.restart()
    await putSomewhere([leader, first], 'together', '2')
    await expectAllHold([leader, first], 'together', new Map([['together', '2']]))
    await second.restart()
  })
})

describe('graceful leader shutdown', () => {
  test('transfers leadership, so that clients do not wait for an election timeout', async () => {
    const { members } = cluster
    const leader = await cluster.leader()
    const others = survivorsOf(members, leader)
    const seen = others.map(({ log }) => log.length)
    expect(await leader.stop()).toMatchObject({ code: 0, signal: null })
    expect(leader.log.map(({ msg }) => msg)).toContain('leadership transfer finished')
    await putSomewhere(others, 'after', 'the hand-over')
    const since = others.flatMap(({ log }, i) => log.slice(seen[i]))
    const elections = since.filter(({ msg }) => msg === 'starting an election')
    // Expect exactly one election, with no pre-vote. This shows that a leadership transfer
    // triggered it.
    expect(elections.map(({ fields }) => fields['pre-vote'])).toEqual([false])
    await leader.restart()
    await expectAllHold(members, 'after', new Map([['after', 'the hand-over']]))
  })

  test('does not lose writes sent to other members', async () => {
    const { members } = cluster
    const leader = await cluster.leader()
    const others = survivorsOf(members, leader)
    const acknowledged = new Map<string, string>()
    await concurrently(400, 20, async (i) => {
      if (i === 100) leader.process.kill('SIGTERM')
      await putSomewhere(others, `test4/${i}`, `value ${i}`)
      acknowledged.set(`test4/${i}`, `value ${i}`)
    })
    expect(await leader.process.exited).toMatchObject({ code: 0 })
    await leader.restart()
    await expectAllHold(members, 'test4/', acknowledged)
  })
})

function survivorsOf(members: readonly TestMember[], gone: TestMember): readonly TestMember[] {
  return members.filter((member) => member !== gone)
}
