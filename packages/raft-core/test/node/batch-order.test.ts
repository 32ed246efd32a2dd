import { describe, expect, test } from 'vitest'
import type { Message, Propose } from '../../src/messages.ts'
import { BatchSequences } from '../../src/node/proposals/batch-order.ts'
import type { ProposeOptions } from '../../src/node/requests.ts'
import { only, read, text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
const isBatch = ({ type }: Message): boolean => type === 'propose'
const toFollower = ({ to }: Message): boolean => to === 'b'
const batches = (world: World) => only(world.sent, 'propose').filter(({ from }) => from === 'b')
const applied = (world: World): string[] => world.at('a').machine.state

/** Proposes a command on follower b, in a batch of its own. */
async function propose(world: World, command: string, options: ProposeOptions = {}) {
  const outcome = watchOutcome(world.at('b').node.propose(text(command), options))
  await world.settle()
  return outcome
}

/** Like `propose`, but the batch does not arrive. It is returned for a late delivery. */
async function proposeLost(world: World, command: string, options: ProposeOptions = {}) {
  world.loses = isBatch
  const outcome = await propose(world, command, options)
  world.heal()
  return { outcome, batch: batches(world).at(-1)! }
}

describe("a follower's proposals are applied in call order", () => {
  test('if the first is lost, without waiting for a timeout', async () => {
    await using world = await World.of(ids)
    const { outcome } = await proposeLost(world, 'first')
    const second = await propose(world, 'second')
    expect(applied(world)).toEqual(['first', 'second'])
    expect([outcome.state(), second.state()]).toEqual(['done', 'done'])
  })

  test('if the first arrives late', async () => {
    await using world = await World.of(ids)
    const { batch } = await proposeLost(world, 'first')
    await propose(world, 'second')
    await world.deliver(batch)
    expect(applied(world)).toEqual(['first', 'second'])
  })

  test('if the first arrives between the rejection of the second and the retry', async () => {
    await using world = await World.of(ids)
    const { batch } = await proposeLost(world, 'first')
    world.loses = toFollower
    await propose(world, 'second')
    const rejection = only(world.sent, 'propose-reply').at(-1)!
    await world.deliver(batch)
    world.heal()
    await world.deliver(rejection)
    await world.tick(25)
    expect(applied(world)).toEqual(['first', 'second'])
  })

  test('if the rejection of the second is lost', async () => {
    await using world = await World.of(ids)
    await proposeLost(world, 'first')
    world.loses = toFollower
    await propose(world, 'second')
    world.heal()
    await world.tick(11)
    expect(applied(world)).toEqual(['first', 'second'])
  })

  test('if the leader accepts only a part of the first batch', async () => {
    await using world = await World.of(ids, { maxUncommittedBytes: 1_000 })
    const large = 'x'.repeat(900)
    world.loses = isBatch
    watchOutcome(world.at('b').node.propose(text('first')))
    await propose(world, large)
    await propose(world, 'third')
    world.heal()
    for (const batch of batches(world)) world.receiver('a').onMessage(batch)
    await world.settle()
    await world.tick(5)
    expect(applied(world)).toEqual(['first', large, 'third'])
  })

  test('if the leader rejects one command as too large', async () => {
    await using world = await World.of(ids)
    watchOutcome(world.at('a').node.reconfigure({ maxCommandBytes: 10 }))
    await world.settle()
    world.loses = isBatch
    const large = watchOutcome(world.at('b').node.propose(text('x'.repeat(11))))
    await propose(world, 'second')
    await propose(world, 'third')
    world.heal()
    for (const batch of batches(world)) world.receiver('a').onMessage(batch)
    await world.settle()
    expect(large.error()).toMatchObject({ code: 'PROPOSAL_TOO_LARGE' })
    expect(applied(world)).toEqual(['second', 'third'])
  })

  test('if the first is lost and the leader changes', async () => {
    await using world = await World.of(ids)
    await proposeLost(world, 'first')
    world.loses = toFollower
    await propose(world, 'second')
    await world.elect('c')
    world.heal()
    await world.tick(3)
    expect(applied(world)).toEqual(['first', 'second'])
  })
})

describe('a cancelled or expired proposal', () => {
  test('does not delay the next, and is not applied after it, if it was aborted', async () => {
    await using world = await World.of(ids)
    const controller = new AbortController()
    const { batch } = await proposeLost(world, 'first', { signal: controller.signal })
    controller.abort()
    await propose(world, 'second')
    expect(applied(world)).toEqual(['second'])
    await world.deliver(batch)
    expect(applied(world)).toEqual(['second'])
  })

  test('is not applied after the next if it timed out', async () => {
    await using world = await World.of(ids)
    world.loses = isBatch
    const first = await propose(world, 'first')
    while (first.state() === 'waiting') await world.tick()
    const late = batches(world)
    world.heal()
    await propose(world, 'second')
    for (const batch of late) await world.deliver(batch)
    expect(applied(world)).toEqual(['second'])
  })

  test('delays the next for at most an election timeout if its retry is lost too', async () => {
    await using world = await World.of(ids)
    const controller = new AbortController()
    const { signal } = controller
    await proposeLost(world, 'first', { signal })
    world.loses = (message) => message.type === 'propose' && message.commands.length === 2
    await propose(world, 'second', { signal })
    controller.abort()
    await propose(world, 'third')
    await world.tick(11)
    expect(applied(world)).toEqual(['third'])
  })
})

describe('pipelining', () => {
  test('a follower sends batches without waiting for replies, also after a loss', async () => {
    await using world = await World.of(ids)
    await proposeLost(world, 'first')
    await propose(world, 'second')
    world.loses = toFollower
    for (const command of ['x', 'y', 'z']) await propose(world, command)
    expect(applied(world)).toEqual(['first', 'second', 'x', 'y', 'z'])
  })

  test('proposals complete even if later batches always overtake earlier ones', async () => {
    await using world = await World.of(ids, { maxMessageBytes: 1 })
    const commands = ['w', 'x', 'y', 'z']
    world.loses = isBatch
    for (const command of commands) await propose(world, command)
    for (let round = 0, delivered = 0; round < 2 * commands.length; round++) {
      const inFlight = batches(world).slice(delivered)
      delivered += inFlight.length
      for (const batch of inFlight.reverse()) await world.deliver(batch)
    }
    expect(applied(world)).toEqual(commands)
  })

  test('an urgent proposal overtakes a lost one, and a lost urgent one delays nothing', async () => {
    await using world = await World.of(ids)
    await proposeLost(world, 'lost', { isUrgent: true })
    await propose(world, 'first')
    await proposeLost(world, 'second')
    await propose(world, 'urgent', { isUrgent: true })
    expect(applied(world)).toEqual(['first', 'urgent'])
  })
})

describe('overload', () => {
  const COMMAND = new Uint8Array(256 << 10)
  /** The window holds eight commands. */
  const options = { maxInflightBytes: 4 * COMMAND.length }

  async function proposeBurst(world: World, count: number) {
    const { node } = world.at('b')
    const outcomes = Array.from({ length: count }, () => watchOutcome(node.propose(COMMAND)))
    await world.settle()
    return outcomes
  }

  test('the batches in flight are limited, and the limit halves after a rejection', async () => {
    await using world = await World.of(ids, options)
    world.loses = isBatch
    await proposeBurst(world, 20)
    expect(batches(world)).toHaveLength(8)
    // The second batch is rejected. The first is then sent alone, and accepted.
    await world.deliver(batches(world)[1]!)
    expect(batches(world)).toHaveLength(8 + 1)
    await world.deliver(batches(world).at(-1)!)
    expect(batches(world)).toHaveLength(8 + 1 + 4)
  })

  test('a backlog is dropped before it is too late to send it', async () => {
    await using world = await World.of(ids, { ...options, requestTimeoutTicks: 9 })
    world.loses = isBatch
    const outcomes = await proposeBurst(world, 20)
    // The leader receives one batch per tick.
    for (let at = 0; at < 6; at++) {
      expect(outcomes[19]!.state()).toBe('waiting')
      await world.deliver(batches(world)[at]!)
      await world.tick(1)
    }
    expect(outcomes[19]!.error()).toMatchObject({ code: 'PROPOSAL_DROPPED' })
    expect(outcomes[13]!.state()).toBe('waiting')
  })

  test('a backlog is kept during an outage', async () => {
    await using world = await World.of(ids, options)
    world.loses = isBatch
    const outcomes = await proposeBurst(world, 12)
    await world.tick(50)
    world.heal()
    await world.tick(15)
    expect(outcomes.map(({ state }) => state())).toEqual(outcomes.map(() => 'done'))
  })

  test('commands that are too large for the leader do not cost a round trip each', async () => {
    await using world = await World.of(ids, options)
    watchOutcome(world.at('a').node.reconfigure({ maxCommandBytes: 10 }))
    const outcomes = await proposeBurst(world, 8)
    expect(batches(world)).toHaveLength(8)
    for (const { error } of outcomes) expect(error()).toMatchObject({ code: 'PROPOSAL_TOO_LARGE' })
  })
})

describe('restarts and older releases', () => {
  test.each([
    ['lower', 0.1],
    ['the same', 0.9],
  ])('a follower that restarts with %s batch ids is served', async (_ids, random) => {
    await using world = await World.of(ids)
    world.random = () => 0.9
    await world.restart('b')
    await world.tick(2)
    await propose(world, 'first')
    world.random = () => random
    await world.restart('b')
    await world.tick(2)
    await propose(world, 'second')
    expect(applied(world)).toEqual(['first', 'second'])
  })

  test('a late batch of an earlier incarnation does not disturb the order', async () => {
    await using world = await World.of(ids)
    const old = await proposeLost(world, 'old')
    await world.restart('b')
    await world.tick(2)
    const first = await proposeLost(world, 'first')
    await propose(world, 'second')
    await world.deliver(old.batch)
    await world.deliver(first.batch)
    expect(applied(world)).toEqual(['first', 'second', 'old'])
  })

  test('a leader that ignores the order applies each proposal once', async () => {
    await using world = await World.of(ids)
    const handlers = world.receiver('a')
    const { onMessage } = handlers
    const withoutOrder = ({ order: _order, ...batch }: Propose): Propose => batch
    handlers.onMessage = (each) => onMessage(each.type === 'propose' ? withoutOrder(each) : each)
    await proposeLost(world, 'first')
    await propose(world, 'second')
    await world.tick(25)
    expect(applied(world)).toEqual(['second', 'first'])
    expect(batches(world).map(({ commands }) => commands.map(read))).toEqual([
      ['first'],
      ['second'],
      ['first'],
    ])
  })
})

test("a leader remembers the order of only a follower's recent incarnations, for one term", () => {
  const sequences = new BatchSequences()
  const isRemembered = (others: number, term: number): boolean => {
    const node = `${others} in ${term}`
    const first = sequences.of(node, 0, 2)
    for (let incarnation = 1; incarnation <= others; incarnation++)
      sequences.of(node, incarnation, 2)
    return sequences.of(node, 0, term) === first
  }
  expect([isRemembered(3, 2), isRemembered(1_000, 2), isRemembered(0, 3)]).toEqual([
    true,
    false,
    false,
  ])
})

test('a leader considers a batch only once, because the follower may have requeued it', () => {
  const sequence = new BatchSequences().of('b', 0, 2)
  const batch = { type: 'propose', from: 'b', to: 'a', term: 2, id: 1, commands: [] } as const
  expect([sequence.admit(batch), sequence.admit(batch)]).toEqual([true, false])
})
