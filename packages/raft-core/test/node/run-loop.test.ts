import { describe, expect, test, vi } from 'vitest'
import type { AppendBatch, Storage } from '../../src/contracts/storage.ts'
import { Inbox } from '../../src/node/inbox.ts'
import type { RaftNode } from '../../src/node/node.ts'
import type { Scheduler } from '../../src/node/scheduler.ts'
import type { NodeStatus } from '../../src/node/status.ts'
import { Watchers } from '../../src/node/watchers.ts'
import { WriteQueue } from '../../src/node/write-queue.ts'
import { heartbeat, only, text, voters } from '../support/messages.ts'
import { Gate, macrotask, watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']

test.each([
  ['synchronous', ['delivered', 'written']],
  ['asynchronous', ['written', 'delivered']],
])('if the storage is %s, a new entry is %j', async (kind, expected) => {
  await using world = await World.of(ids)
  const { node, storage } = world.at('a')
  const steps: string[] = []
  const append = (batch: AppendBatch) => {
    steps.push('written')
    storage.disk.append(batch)
    return kind === 'synchronous' ? undefined : Promise.resolve()
  }
  Object.assign(storage, { append })
  world.loses = ({ type, to }) => {
    if (type === 'append-entries' && to === 'b') steps.push('delivered')
    return to === 'c'
  }
  await Promise.all([node.propose(text('first')), world.settle()])
  steps.length = 0
  await Promise.all([node.propose(text('second')), world.settle()])
  expect(steps).toEqual(expected)
})

test('compactions that wait for a write are combined into the latest one', async () => {
  const compacted: number[] = []
  const compact: Storage['compact'] = async ({ index }) => void compacted.push(index)
  const writes = new WriteQueue({ compact } as Storage, () => {})
  const gate = Object.assign(new Gate(), { isShut: true })
  writes.add(() => gate.pass())
  for (const index of [3, 5]) writes.compact({ term: 2, index })
  await macrotask()
  expect(compacted).toEqual([])
  gate.open()
  await macrotask()
  writes.compact({ term: 2, index: 8 })
  expect(compacted).toEqual([5, 8])
})

test.each<[string, (inbox: Inbox) => void, (inbox: Inbox) => Iterable<unknown>]>([
  [
    'message',
    (inbox) => inbox.receive(heartbeat({ from: 'b', term: 2 })),
    (inbox) => inbox.takeMessages(),
  ],
  ['lost message', (inbox) => inbox.noteUnreachable('b'), (inbox) => inbox.takeUnreachable()],
  ['peer failure', (inbox) => inbox.noteDown('b'), (inbox) => inbox.takeDown()],
  ['connection', (inbox) => inbox.noteUp('b'), (inbox) => inbox.takeUp()],
])('a %s is handled once, and is not kept by a stopped node', (_, report, take) => {
  const scheduler = { isOver: false, request: vi.fn<() => void>() }
  const inbox = new Inbox(scheduler as unknown as Scheduler, { maxPendingMessages: 9 })
  report(inbox)
  expect([[...take(inbox)].length, [...take(inbox)].length]).toEqual([1, 0])
  expect(scheduler.request).toHaveBeenCalledOnce()
  scheduler.isOver = true
  report(inbox)
  expect([...take(inbox)]).toEqual([])
})

describe('watch', () => {
  const status = { role: 'follower', term: 2, leader: 'a', membership: voters(...ids) } as const

  test.each<Partial<NodeStatus>>([
    { role: 'candidate' },
    { term: 3 },
    { leader: null },
    { membership: voters('a') },
  ])('yields once if only one field changes (%#)', async (change) => {
    const watchers = new Watchers(status)
    const changes = watchers.watch(() => status as NodeStatus, {})
    await changes.next()
    const yielded: string[] = []
    for (let iteration = 0; iteration < 2; iteration++) {
      const next = watchOutcome(changes.next())
      watchers.notifyIfChanged({ ...status, ...change })
      await macrotask()
      yielded.push(next.state())
    }
    expect(yielded).toEqual(['done', 'waiting'])
  })

  test('yields nothing on a stopped node, and validates its options', async () => {
    await using world = await World.of(['a'])
    const { node } = world.at('a')
    await node.close()
    expect(await node.watch()[Symbol.asyncIterator]().next()).toMatchObject({ done: true })
    expect(() => node.watch(null as never)).toThrow('options must be an object')
  })
})

describe.each<[string, (node: RaftNode, signal: AbortSignal) => Promise<unknown>]>([
  ['propose', (node, signal) => node.propose(text('x'), { signal })],
  ['read', (node, signal) => node.read({ signal })],
  ['snapshot', (node, signal) => node.snapshot({ signal })],
  [
    'watch',
    async (node, signal) => {
      for await (const { role } of node.watch({ signal })) if (role === 'leader') return
    },
  ],
])('%s leaves no listener on a long-lived signal', (_, call) => {
  test.each(['completes', 'is stopped'])('if it %s', async (outcome) => {
    await using world = await World.of(['a'])
    const { signal } = new AbortController()
    const add = vi.spyOn(signal, 'addEventListener')
    const remove = vi.spyOn(signal, 'removeEventListener')
    const calling = watchOutcome(call(world.at('a').node, signal))
    if (outcome === 'is stopped') await world.at('a').node.close()
    await world.settle()
    expect(calling.state()).not.toBe('waiting')
    expect(remove.mock.calls).toEqual(add.mock.calls.map((args) => args.slice(0, 2)))
  })
})

test('proposals stay queued while maySendProposals returns false', async () => {
  let maySend = false
  await using world = await World.of(ids, { maySendProposals: (term) => maySend && term === 2 })
  for (const id of ['a', 'b']) watchOutcome(world.at(id).node.propose(text(id)))
  await world.tick(2)
  expect([only(world.sent, 'propose'), world.at('a').machine.state]).toEqual([[], []])
  maySend = true
  await world.tick()
  expect(world.at('a').machine.state).toEqual(['a', 'b'])
})

describe('a stopped node', () => {
  test('has no timer, and reports a thrown value that is not an error as an Error', async () => {
    await using world = await World.of(['a'])
    const { node, storage } = world.at('a')
    storage.appends.failure = 'EIO' as never
    watchOutcome(node.propose(text('x')))
    await world.settle()
    expect([await node.stopped, world.timers('a')]).toEqual([new Error('EIO'), []])
  })

  test('keeps the cause of its failure after it is closed', async () => {
    await using world = await World.of(['a'])
    const { node, machine, storage } = world.at('a')
    const cause = (machine.failure = new Error('poison'))
    watchOutcome(node.propose(text('x')))
    await world.settle()
    const append = vi.spyOn(storage, 'append')
    await node.close()
    await expect(node.read()).rejects.toMatchObject({ code: 'STOPPED', cause })
    expect(append).not.toHaveBeenCalled()
    expect(cause.message).toBe('poison (while applying log entry 3)')
    expect(cause.stack).toMatch(/^Error: poison \(while applying log entry 3\)\n\s+at /)
  })

  test('reports both errors if the trace throws while it reports the failure', async () => {
    const [bug, broken] = [new Error('bug'), new Error('broken')]
    await using world = await World.of(['a'], {
      trace({ type }) {
        if (type === 'node-failed') throw bug
      },
    })
    const { node, storage } = world.at('a')
    storage.appends.failure = broken
    watchOutcome(node.propose(text('x')))
    await world.settle()
    expect(await node.stopped).toMatchObject({ errors: [broken, bug] })
  })

  test('does not trace the failure of a write that was still running', async () => {
    await using world = await World.of(['a'])
    const { node, storage, events } = world.at('a')
    storage.appends.isShut = true
    watchOutcome(node.propose(text('x')))
    await world.settle()
    const closing = node.close()
    storage.appends.failure = new Error('EIO')
    storage.appends.open()
    await closing
    expect(events.map(({ type }) => type)).not.toContain('node-failed')
  })
})

test('the transport learns that the node accepts reordered messages', async () => {
  await using world = await World.of(['a'])
  expect(world.receiver('a').acceptsReordering).toBe(true)
})

test('aborting a watch ends it without a status change', async () => {
  await using world = await World.of(['a'])
  const controller = new AbortController()
  const changes = world.at('a').node.watch({ signal: controller.signal })[Symbol.asyncIterator]()
  await changes.next()
  const next = watchOutcome(changes.next())
  await world.settle()
  controller.abort('enough')
  await world.settle()
  expect(next.error()).toBe('enough')
})
