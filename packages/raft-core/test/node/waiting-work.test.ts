import { describe, expect, test } from 'vitest'
import { InvariantError } from '../../src/errors.ts'
import { Scheduler } from '../../src/node/scheduling/scheduler.ts'
import { WaitingWorkCheck } from '../../src/node/scheduling/waiting-work.ts'
import type { Environment } from '../../src/platform/environment.ts'
import { text } from '../support/messages.ts'
import { World } from '../support/world.ts'

function open() {
  const work = { hasInput: false, proposals: 0, isSnapshotReady: false }
  const scheduler = new Scheduler({ schedule() {} } as unknown as Environment, () => {})
  const check = new WaitingWorkCheck(scheduler, {
    hasInput: () => work.hasInput,
    sendableProposals: () => work.proposals,
    isSnapshotReady: () => work.isSnapshotReady,
  })
  return { work, scheduler, check }
}

describe('the check for work that waits for a tick', () => {
  test.each([
    ['input', { hasInput: true }],
    ['a proposal', { proposals: 1 }],
    ['a snapshot', { isSnapshotReady: true }],
  ])('reports %s, unless an iteration is requested', (name, added) => {
    const { work, scheduler, check } = open()
    expect(check.findViolation()).toBeNull()
    Object.assign(work, added)
    expect(check.findViolation()).toBeInstanceOf(InvariantError)
    expect(check.findViolation()?.message).toContain(`${name} waits for a tick`)
    scheduler.request()
    expect(check.findViolation()).toBeNull()
  })

  test('accepts the work that a step has held back, but no more', () => {
    const { work, check } = open()
    Object.assign(work, { proposals: 2, isSnapshotReady: true })
    check.afterProposalStep()
    check.afterSnapshotStep()
    expect(check.findViolation()).toBeNull()
    work.proposals = 3
    expect(check.findViolation()).not.toBeNull()
  })
})

test('a snapshot begins when it is due, without a tick', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  const { node } = world.at('a')
  await Promise.all([node.reconfigure({ snapshotEntries: 5 }), world.settle()])
  for (let count = 0; count < 20; count++) {
    await Promise.all([node.propose(text('x')), world.settle()])
    const { appliedIndex, snapshotIndex } = node.status()
    expect(appliedIndex - snapshotIndex).toBeLessThan(5)
  }
})

describe('a postponed snapshot begins without a tick', () => {
  async function proposeMany(world: World): Promise<void> {
    const proposals = Array.from({ length: 20 }, () => world.at('a').node.propose(text('x')))
    await Promise.all([...proposals, world.settle()])
  }

  function expectCurrentSnapshot(world: World): void {
    const { appliedIndex, snapshotIndex } = world.at('a').node.status()
    expect(snapshotIndex).toBe(appliedIndex)
  }

  test('after a requested snapshot', async () => {
    await using world = await World.of(['a'], { snapshotEntries: 10 })
    const { node, storage } = world.at('a')
    storage.snapshotWrites.isShut = true
    const requested = node.snapshot()
    await world.settle()
    await proposeMany(world)
    storage.snapshotWrites.open()
    await Promise.all([requested, world.settle()])
    expectCurrentSnapshot(world)
  })

  test('after a follower has accepted an offer', async () => {
    await using world = await World.of(['a', 'b', 'c'], { snapshotEntries: 10, keepEntries: 0 })
    world.isolate('c')
    await proposeMany(world)
    const { snapshotReads } = world.at('a').storage
    snapshotReads.isShut = world.at('c').storage.snapshotWrites.isShut = true
    world.heal()
    await world.tick(3)
    expect(snapshotReads.waiting).toBe(1)
    await proposeMany(world)
    snapshotReads.open()
    await world.settle()
    expectCurrentSnapshot(world)
    world.at('c').storage.snapshotWrites.open()
  })
})
