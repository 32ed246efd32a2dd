import { describe, expect, test, vi } from 'vitest'
import { text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

describe('every wait ends', () => {
  test('a requested snapshot, though an asynchronous state machine is never idle', async () => {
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

  test('a snapshot that is being written, when its signal aborts', async () => {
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

  test('a request that is queued behind a job that stops the node', async () => {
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

  test('an operation of a node that closes, which leaves no listener on its signal', async () => {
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
