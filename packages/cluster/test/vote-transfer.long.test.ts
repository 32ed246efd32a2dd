import { until, virtualWorld } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { closeAll, findLeader, startAll, startFleet, votersAt } from './machines.ts'
import { COMMAND } from './support.ts'

const JOIN = { founders: [], join: ['a', 'b', 'c'] }
const pass = (ms: number) => virtualWorld().clock.sleep(ms)

test('learners replace all voters when the voters shut down concurrently', async () => {
  const [a, b, c, d, e, f] = (await startFleet()).machines
  await startAll([d, e, f], JOIN)
  await closeAll([a, b, c])
  await e.member.node.propose(COMMAND)
  expect(votersAt(e)).toBe('def')
})

test.for(['leader', 'follower'])(
  'a learner replaces a %s that shuts down just after a network partition',
  async (role) => {
    const { machines, transports } = await startFleet()
    const [a, b, c, d] = machines
    await d.start(JOIN)
    const leader = await findLeader([a, b, c])
    const closing = [a, b, c].find((each) => (each === leader) === (role === 'leader'))!
    const others = [a, b, c, d].filter((each) => each !== closing)
    transports.partition(
      [closing.member.node.id],
      others.map(({ member }) => member.node.id),
    )
    await pass(1_200)
    const closed = closing.member.close()
    transports.heal()
    await closed
    await d.member.node.read()
    expect(votersAt(d)).toBe(others.map(({ address }) => address).join(''))
  },
)

test('a voter delays its shutdown until a slow replacement has caught up', async () => {
  const { machines, transports } = await startFleet({ maxPromotionLag: 1, maxMessageBytes: 1 })
  const [a, b, c, d] = machines
  await d.start(JOIN)
  const leader = await findLeader([a, b, c])
  const closing = leader === a ? b : a
  const mend = transports.intercept((message) =>
    message.to === d.member.node.id && message.type === 'append-entries' ? null : message,
  )
  for (let count = 0; count < 20; count += 1) await leader.member.node.propose(COMMAND)
  // A learner that is less than an election timeout behind counts as caught up.
  await pass(1_200)
  mend()
  const stop = transports.intercept(slowly(d.member.node.id))
  await closing.member.close()
  stop()
  expect(closing.warnings).toMatch(/is waiting for another member to take its vote$/)
  expect(votersAt(leader)).toContain('d')
})

test('logs a warning if a voter cannot be replaced before it shuts down', async () => {
  const [a, b, c, d] = (await startFleet()).machines
  await d.start(JOIN)
  let resume = (): void => {}
  d.sync = new Promise((resolve) => (resume = resolve))
  for (let count = 0; count < 2; count += 1) await b.member.node.propose(COMMAND)
  await until('the disk is found to hang', () => !d.member.health().isReady)
  await pass(1_000)
  await a.member.close()
  resume()
  expect(a.events).toContainEqual(expect.objectContaining({ type: 'hand-over-failed' }))
  await c.member.node.read()
  expect(votersAt(c)).toBe('abc')
})

test('learners are not promoted during a staggered shutdown of the entire cluster', async () => {
  const [a, b, c, d, e] = (await startFleet()).machines
  await startAll([d, e])
  await Promise.all([closeAll([a, b, c]), pass(700).then(() => closeAll([d, e]))])
  await startAll([a, b, c])
  expect(votersAt(a)).toBe('abc')
})

/**
 * Returns an interceptor that delivers at most two AppendEntries messages per second to member
 * `id`.
 */
function slowly(id: string) {
  const { clock } = virtualWorld()
  let nextMs = 0
  return <Message extends { to: string; type: string }>(message: Message): Message | null => {
    if (message.to !== id || message.type !== 'append-entries') return message
    if (clock.now < nextMs) return null
    nextMs = clock.now + 500
    return message
  }
}
