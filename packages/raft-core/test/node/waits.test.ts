import { describe, expect, test, vi } from 'vitest'
import { text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

describe('pending calls always settle', () => {
  test('a snapshot request completes even if the state machine is always busy', async () => {
    await using world = await World.of(['a'])
    const { node, machine } = world.at('a')
    machine.isAsync = true
    machine.applies.isShut = true
    watchOutcome(node.propose(text('x')))
    await world.settle()
    const snapshot = watchOutcome(node.snapshot())
    for (let round = 0; round < 5; round++) {
      watchOutcome(node.propose(text('x')))
      await world.settle()
      machine.applies.open()
      machine.applies.isShut = true
      await world.settle()
    }
    expect(snapshot.state()).toBe('done')
  })

  test('a snapshot request rejects if its signal aborts during the write', async () => {
    await using world = await World.of(['a'])
    const { node, storage } = world.at('a')
    storage.snapshotWrites.isShut = true
    const abort = new AbortController()
    const snapshot = watchOutcome(node.snapshot({ signal: abort.signal }))
    await world.settle()
    abort.abort('enough')
    await world.settle()
    expect(snapshot.error()).toBe('enough')
  })

  test('a queued request rejects with STOPPED if the node fails before handling it', async () => {
    const trace = vi.fn<() => void>()
    await using world = await World.of(['a'], { trace })
    const { node } = world.at('a')
    trace.mockImplementation(() => {
      throw new Error('the log is closed')
    })
    watchOutcome(node.changeMembership([{ type: 'add-learner', peer: { id: 'b', address: '' } }]))
    const behind = watchOutcome(node.forgetLeader())
    await world.settle()
    expect(behind.error()).toMatchObject({ code: 'STOPPED' })
    expect(String(await node.stopped)).toContain('the log is closed')
  })

  test('closing the node removes the abort listener of a pending operation', async () => {
    await using world = await World.of(['a', 'b'])
    const { node } = world.at('a')
    const { signal } = new AbortController()
    const removed = vi.spyOn(signal, 'removeEventListener')
    world.isolate('b')
    watchOutcome(node.transferLeadership('b', { signal }))
    await world.settle()
    await node.close()
    expect(removed).toHaveBeenCalledOnce()
  })
})
