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
