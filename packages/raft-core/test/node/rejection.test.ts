import { describe, expect, test } from 'vitest'
import { copyStorage, InvariantError, recoverCluster } from '../../src/index.ts'
import { lostDataError } from '../../src/storage/data-directory.ts'
import { Disk } from '../support/disk.ts'
import { heartbeat, requestVote, text, voters } from '../support/messages.ts'
import { loadDisk, saveDisk } from '../support/saved-disk.ts'
import { TestStorage, watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
const membership = voters(...ids)
const members = [{ id: 'b', address: 'at-b' }]

function tokenIn(error: unknown): string {
  return /clearRejection: '(.+?)'/.exec((error as Error).message)![1]!
}

const failureOf = (work: Promise<unknown>): Promise<Error> =>
  work.then(
    () => expect.unreachable('the call has succeeded'),
    (error: Error) => error,
  )

/** Commits a write on a and b, and then restarts b on an older copy. Its leader has not called yet. */
async function rollBackFollower(): Promise<World> {
  const world = await World.of(ids)
  await world.tick(1)
  const copy = saveDisk(world.at('b').storage.disk)
  world.isolate('c')
  watchOutcome(world.at('a').node.propose(text('acknowledged')))
  await world.tick(2)
  await world.at('b').node.close()
  world.isolate('b', 'c')
  await world.start('b', { membership }, loadDisk(copy))
  world.isolate('c')
  return world
}

async function rejectFollower(): Promise<World> {
  const world = await rollBackFollower()
  await world.tick(1, ['a'])
  return world
}

/** Starts b at a new address, while its original runs. */
async function rejectCopy(): Promise<World> {
  const world = await World.of(ids)
  watchOutcome(world.at('a').node.propose(text('acknowledged')))
  await world.tick(2)
  world.transportTraits = { isRunningAt: async () => true }
  await expect(world.restart('b', { address: 'new-b' })).rejects.toThrow('already running')
  world.transportTraits = {}
  return world
}

const findToken = async (world: World) => tokenIn(await failureOf(world.restart('b')))

describe('a node that has lost acknowledged entries', () => {
  test('stops, and advises a replacement instead of a restart', async () => {
    await using world = await rejectFollower()
    const { node, warnings } = world.at('b')
    expect(await node.stopped).toBeInstanceOf(InvariantError)
    expect(warnings).toEqual([expect.stringMatching(/has stopped.*lost entries.*replaceMember/)])
    expect(warnings.join()).not.toContain('restart')
  })

  test('cannot help to elect a member that lacks them', async () => {
    await using world = await rejectFollower()
    world.isolate('a')
    await expect(world.restart('b', { membership })).rejects.toMatchObject({
      code: 'WRONG_STORAGE',
      reason: 'lost-log',
      message: expect.stringMatching(/lost entries.*replaceMember/),
    })
    await world.tick(40, ['c'])
    expect(world.at('c').node.status().role).not.toBe('leader')
  })

  test('is silent, and fails no request, until the rejection is durable', async () => {
    await using world = await rollBackFollower()
    const { node, storage, warnings } = world.at('b')
    const outcomes = [watchOutcome<unknown>(node.stopped), watchOutcome(node.read())]
    await world.settle()
    storage.appends.isShut = true
    world.sent.length = 0
    await world.tick(3, ['a'])
    world.isolate('a', 'c')
    await world.deliver(requestVote({ from: 'c', to: 'b', term: 9, last: [2, 2], transfer: true }))
    await world.tick(30, ['c'])
    expect(outcomes.map((each) => each.state())).toEqual(['waiting', 'waiting'])
    expect([...warnings, ...world.sent.filter(({ from }) => from === 'b')]).toEqual([])
    storage.appends.open()
    await world.settle()
    expect(outcomes.map((each) => each.state())).toEqual(['done', 'failed'])
    expect(storage.disk.hardState.votedFor).not.toBe('c')
    expect(node.status().term).toBe(2)
  })

  test('stays rejected if it is closed during that write', async () => {
    await using world = await rollBackFollower()
    const { node, storage } = world.at('b')
    storage.appends.isShut = true
    await world.tick(1, ['a'])
    const closing = node.close()
    storage.appends.open()
    await closing
    await expect(world.restart('b')).rejects.toThrow('marked as rejected')
  })

  test.each(['fails', 'hangs'])('stops even if that write %s', async (fault) => {
    await using world = await rollBackFollower()
    const { node, storage } = world.at('b')
    if (fault === 'fails') storage.appends.failure = new Error('no space')
    else storage.appends.isShut = true
    await world.tick(2)
    const reason = fault === 'fails' ? 'Error: no space' : 'the write has timed out'
    expect(await node.stopped).toMatchObject({ reason: 'lost-log' })
    expect((await node.stopped)?.message).toContain(
      `That could not be recorded (${reason}), so keep this process stopped. If you still have`,
    )
  })

  test('is rejected if its first message arrives before its first write', async () => {
    await using world = new World()
    const early = heartbeat({ from: 'a', to: 'b', term: 3, commit: 9 })
    world.transportTraits = { start: async (handlers) => handlers.onMessage(early) }
    const { node, storage } = await world.start('b', { membership, foundsWithMajority: true })
    const clearRejection = tokenIn(await node.stopped)
    world.transportTraits = {}
    await expect(world.restart('b')).rejects.toThrow('marked as rejected')
    expect(storage.disk.owner?.node).toBe('b')
    const restarted = await world.restart('b', { clearRejection, foundsWithMajority: true })
    expect(restarted.node.status()).toMatchObject({ term: 3, commitIndex: 1, lastIndex: 1 })
  })

  test('is rejected if it was added later, and so has no entry at all', async () => {
    await using world = new World()
    await world.start('d', { contacts: membership.peers })
    await world.deliver(heartbeat({ from: 'a', to: 'd', term: 3, commit: 9 }))
    await expect(world.restart('d')).rejects.toThrow(/lost entries.*marked as rejected/)
  })

  test('catches up after clearRejection, if the leader has been elected again', async () => {
    await using world = await rejectFollower()
    const token = await findToken(world)
    await world.restart('a')
    await world.restart('b', { clearRejection: token })
    await world.elect('a')
    await world.tick(2)
    expect(world.at('b').machine.state).toEqual(['acknowledged'])
  })

  test('is rejected again by the same leader, and the forgotten token then has no effect', async () => {
    await using world = await rejectFollower()
    const token = await findToken(world)
    const { node } = await world.restart('b', { clearRejection: token })
    await world.tick(1, ['a'])
    const next = tokenIn(await node.stopped)
    const error = await failureOf(world.restart('b', { clearRejection: token }))
    expect(tokenIn(error)).toBe(next)
    expect(error.message).toContain('lost entries')
    await world.restart('b', { clearRejection: next })
  })
})

test('the token of a lost log does not clear a loss in a later term', async () => {
  await using world = await rejectFollower()
  const clearRejection = await findToken(world)
  world.isolate('b')
  const { node } = await world.start('b', { membership })
  await world.deliver(heartbeat({ from: 'c', to: 'b', term: 9, commit: 99 }))
  expect(await node.stopped).toBeInstanceOf(InvariantError)
  await expect(world.restart('b', { clearRejection })).rejects.toThrow('marked as rejected')
})

describe('a rejected copy', () => {
  test('does not start while its original is down, even at the stored address', async () => {
    await using world = await rejectCopy()
    for (const options of [{ address: 'new-b' }, {}, { clearRejection: '' }])
      await expect(world.restart('b', options)).rejects.toMatchObject({
        code: 'WRONG_STORAGE',
        message: expect.stringMatching(/is a copy.*Leave that member as it is.*not a copy/),
      })
  })

  test('starts with all its data after clearRejection, and later without it', async () => {
    await using world = await rejectCopy()
    const token = await findToken(world)
    world.isolate('b')
    for (const options of [{ clearRejection: token }, {}]) {
      const { machine } = await world.restart('b', options)
      expect(machine.state).toEqual(['acknowledged'])
    }
  })

  test('stays rejected if clearRejection is set while its original runs', async () => {
    await using world = await rejectCopy()
    const token = await findToken(world)
    const options = { address: 'new-b', clearRejection: token }
    world.transportTraits = { isRunningAt: async () => true }
    await expect(world.restart('b', options)).rejects.toThrow('already running')
    world.transportTraits = {}
    await expect(world.restart('b', options)).rejects.toThrow('marked as rejected')
  })

  test("does not accept another member's token", async () => {
    await using world = await rejectCopy()
    const token = await findToken(world)
    world.transportTraits = { isRunningAt: async () => true }
    await expect(world.restart('c', { address: 'new-c' })).rejects.toThrow('is a copy')
    world.transportTraits = {}
    await expect(world.restart('c', { clearRejection: token })).rejects.toThrow('is a copy')
  })
})

test('a node that has failed for another reason is not rejected, and may be restarted', async () => {
  await using world = await World.of(ids)
  const { machine, warnings } = world.at('b')
  machine.failure = new InvariantError('a bug')
  watchOutcome(world.at('a').node.propose(text('x')))
  await world.tick(2)
  expect(warnings).toEqual([expect.stringMatching(/a bug.*restart the process/)])
  await world.restart('b')
})

test('the error for a missing directory explains both the first start and the replacement', () => {
  expect(lostDataError('data')).toMatchObject({
    code: 'CORRUPT',
    message: expect.stringMatching(
      /data is missing.*replaceMember.*never run.*createIfMissing: true/,
    ),
  })
})

test('the error for a missing directory does not call it corrupted', () => {
  expect(lostDataError('data').message).toMatch(/^data directory data is missing(?!.*corrupt)/)
})

test('clearRejection must be a token', async () => {
  await using world = new World()
  const clearRejection = true as never
  await expect(world.start('a', { clearRejection })).rejects.toThrow(TypeError)
  const recovery = recoverCluster(new TestStorage(new Disk()), { id: 'b', members, clearRejection })
  await expect(recovery).rejects.toThrow(TypeError)
})

test('a log whose own indexes are very high is not taken for a rejected one', async () => {
  await using world = new World()
  const disk = new Disk()
  const position = { term: 1, index: 2 ** 52 + 5 }
  const hardState = { term: 1, votedFor: null, commitIndex: position.index }
  disk.append({ reset: position, entries: [], hardState })
  disk.snapshot = { meta: { position, membership, membershipIndex: 1 }, bytes: text('[]') }
  const { node } = await world.start('a', {}, disk)
  expect(node.status().commitIndex).toBe(position.index)
})

describe('offline operations', () => {
  test.each([rejectFollower, rejectCopy])(
    'copyStorage keeps the rejection (%#)',
    async (reject) => {
      await using world = await reject()
      const token = await findToken(world)
      const target = new Disk()
      await copyStorage(world.at('b').storage, new TestStorage(target))
      await expect(world.start('b', {}, target)).rejects.toThrow('marked as rejected')
      await world.start('b', { clearRejection: token }, target)
    },
  )

  test('recoverCluster turns a rejected copy into a cluster of its own', async () => {
    await using world = await rejectCopy()
    const recovery = await recoverCluster(world.at('b').storage, { id: 'b', members })
    expect(recovery.knownCommitted).toBe(recovery.position.index - 1)
    expect((await world.restart('b')).machine.state).toEqual(['acknowledged'])
  })

  test('recoverCluster uses a member with a lost log only with its token', async () => {
    await using world = await rejectFollower()
    const token = await findToken(world)
    const { storage } = world.at('b')
    const before = storage.disk.load()
    const error = await failureOf(recoverCluster(storage, { id: 'b', members }))
    expect(error).toMatchObject({ code: 'RECOVERY_REFUSED' })
    expect(error.message).toMatch(/lost entries.*Recover another member.*term 2 and index 2,/)
    expect([tokenIn(error), storage.disk.load()]).toEqual([token, before])
    await recoverCluster(storage, { id: 'b', members, clearRejection: token })
    expect((await world.restart('b')).node.status().membership.voters).toEqual(['b'])
  })
})
