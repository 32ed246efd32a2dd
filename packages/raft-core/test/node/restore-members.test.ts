import { describe, expect, test, vi } from 'vitest'
import {
  bootstrapFromState,
  bootstrapMembership,
  recoverCluster,
  type RestoreMemberOptions,
  restoreNode,
  systemEnvironment,
} from '../../src/index.ts'
import { encodeBackup } from '../../src/node/backup/backup-format.ts'
import { bytesOf, streamOf } from '../support/backups.ts'
import { Disk } from '../support/disk.ts'
import { heartbeat, text } from '../support/messages.ts'
import { ListMachine, TestStorage, watchOutcome, World } from '../support/world.ts'

const peer = (id: string) => ({ id, address: `at-${id}` })
const membership = ['a', 'b', 'c'].map(peer)
const HOUR_MS = 3_600_000
const restoredAt = new Date('2026-01-01')
const after = (ms: number) => new Date(restoredAt.getTime() + ms)
const clock = (ms: number) => ({ ...systemEnvironment(), timeOfDay: () => after(ms).getTime() })

const backupOf = (value: string, position = { term: 2, index: 7 }) =>
  bytesOf(encodeBackup(position, streamOf(text(JSON.stringify([value])))))
const BACKUP = await backupOf('kept')

type Changes = Partial<RestoreMemberOptions> & { backup?: Parameters<typeof restoreNode>[1] }

async function restore(
  id: string,
  { backup = BACKUP, ...changes }: Changes = {},
  disk = new Disk(),
) {
  const options = { id, membership, restoredAt, environment: clock(0), ...changes }
  await restoreNode(new TestStorage(disk), backup, options)
  return disk
}

async function startRestored(options = {}): Promise<World> {
  const world = new World()
  for (const id of 'abc') await world.start(id, options, await restore(id))
  return world
}

async function restoreAgain(world: World, id: string, options = {}): Promise<void> {
  await world.at(id).node.close()
  await world.start(id, options, await restore(id))
}

async function write(world: World, id: string, command: string): Promise<void> {
  const outcome = watchOutcome(world.at(id).node.propose(text(command)))
  for (let ticks = 0; ticks < 60 && outcome.state() === 'waiting'; ticks++) await world.tick()
  expect([outcome.state(), outcome.error()]).toEqual(['done', undefined])
}

test.each(['abc', 'cab', 'bca'])(
  'the members serve once all have started, with different clocks, in the order %s',
  async (order) => {
    await using world = new World()
    const outcomes = []
    for (const [at, id] of order.split('').entries()) {
      const disk = await restore(id, { environment: clock(at * 60_000) })
      const { node } = await world.start(id, { membership }, disk)
      const write = watchOutcome(node.propose(text(id)))
      await world.tick(80)
      outcomes.push(write.state())
    }
    expect(outcomes).toEqual(['failed', 'failed', 'done'])
    for (const { machine } of world.members.values())
      expect(machine.state).toEqual(['kept', order[2]])
    expect(world.at(order[1]!).warnings).toEqual([
      expect.stringMatching(`a restored cluster needs all .* waits for ${order[2]}\\. `),
    ])
  },
)

test.each<[string, Changes]>([
  ['state', { backup: await backupOf('kepT') }],
  ['position', { backup: await backupOf('kept', { term: 2, index: 8 }) }],
  ['time', { restoredAt: after(1) }],
  ['membership', { membership: membership.slice(1) }],
  ['first command', { firstCommands: async () => [text('first')] }],
])('a member that was restored with another %s is rejected with a warning', async (_, changes) => {
  await using world = new World()
  for (const id of 'abc') await world.start(id, {}, await restore(id, id === 'c' ? changes : {}))
  await world.tick(30)
  for (const id of 'ac') {
    expect(world.at(id).node.status().leader).toBeNull()
    expect(world.at(id).warnings.join()).toMatch(
      /another cluster.*new Date\(\).*delete the storage.*restoredAt.*addresses/,
    )
  }
  await restoreAgain(world, 'c')
  await write(world, 'a', 'new')
  expect(world.at('c').machine.state).toEqual(['kept', 'new'])
})

test('an old member is rejected with a warning', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  for (const id of 'ab') await world.at(id).node.close()
  for (const id of 'ab') await world.start(id, { membership }, await restore(id))
  await world.tick(40)
  for (const id of 'ac') {
    expect(world.at(id).node.status().leader).toBeNull()
    expect(world.at(id).warnings.join()).toContain('another cluster')
  }
})

describe('a member that is restored a second time', () => {
  /** Commits a write on a and b, partitions a, and restores b again. */
  async function loseWrite(options = {}): Promise<World> {
    const world = await startRestored(options)
    await world.elect('a')
    await write(world, 'a', 'first')
    world.isolate('c')
    await write(world, 'a', 'acknowledged')
    world.isolate('a')
    await restoreAgain(world, 'b', options)
    return world
  }

  test.each([true, false])('elects no member that lacks a write (preVote: %s)', async (preVote) => {
    await using world = await loseWrite({ preVote })
    for (let restarts = 0; restarts < 2; restarts++) {
      await world.tick(60)
      for (const id of 'bc') expect(world.at(id).node.status().leader).toBeNull()
      for (const id of 'bc') await world.restart(id, { preVote })
    }
    world.heal()
    await write(world, 'c', 'later')
    expect(world.at('c').machine.state).toEqual(['kept', 'first', 'acknowledged', 'later'])
  })

  test('is rejected when a leader reaches it, and at every later start', async () => {
    await using world = await loseWrite()
    const stopped = watchOutcome(world.at('b').node.stopped)
    world.heal()
    await world.tick(5)
    expect(stopped.value()).toMatchObject({ reason: 'lost-log' })
    await expect(world.restart('b')).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
  })

  test('is rejected by a leader that was elected after its second restore', async () => {
    await using world = await startRestored()
    await world.elect('a')
    await write(world, 'a', 'acknowledged')
    world.isolate('b')
    await restoreAgain(world, 'b')
    await world.elect('c')
    const stopped = watchOutcome(world.at('b').node.stopped)
    world.heal()
    await world.tick(5)
    expect(stopped.value()).toMatchObject({ reason: 'lost-log' })
  })

  test('forms no majority with another such member, and advises a recovery', async () => {
    await using world = await loseWrite()
    await restoreAgain(world, 'c')
    await world.tick(60)
    for (const id of 'bc') expect(world.at(id).node.status().leader).toBeNull()
    expect(world.at('b').warnings.join()).toMatch(/restored a second time.*recoverCluster/)
  })

  test('cannot join the cluster that has grown from it, if it was the only member', async () => {
    const clusterId = async () =>
      (await restore('a', { membership: [peer('a')] })).load().owner?.cluster
    expect(await clusterId()).not.toBe(await clusterId())
  })
})

test('restored members that restart during their first commit elect a leader', async () => {
  await using world = await startRestored()
  world.loses = ({ type }) => type === 'append-entries'
  await world.elect('a')
  for (const id of 'abc') await world.restart(id)
  world.heal()
  await write(world, 'b', 'new')
  expect(world.at('b').machine.state).toEqual(['kept', 'new'])
})

test('a restored member that knows of the first commit does not elect one that does not', async () => {
  await using world = await startRestored()
  world.loses = ({ type, to }) => to === 'c' && (type === 'commit' || type === 'heartbeat')
  await world.elect('a')
  for (const id of 'abc') await world.restart(id, { handOver: false })
  await world.tick(30, ['c'])
  expect(world.at('c').events).toContainEqual(expect.objectContaining({ type: 'election-started' }))
  expect(world.at('c').node.status().leader).toBeNull()
})

test('a majority of restored members serves after the first commit, even after a crash', async () => {
  await using world = await startRestored()
  await world.elect('a')
  await world.tick()
  world.isolate('a')
  const disks = ['b', 'c'].map((id) => [id, world.at(id).storage.disk] as const)
  for (const [id, disk] of disks) {
    world.at(id).storage.appends.failure = new Error('the process was killed')
    await world.at(id).node.close()
    await world.start(id, {}, disk)
  }
  await write(world, 'b', 'new')
  expect(world.at('b').machine.state).toEqual(['kept', 'new'])
})

test('restored members elect a leader promptly, although two of them cannot reach each other', async () => {
  await using world = new World()
  world.loses = ({ from, to }) => from !== 'c' && to !== 'c'
  world.random = () => 0
  for (const id of 'abc') await world.start(id, {}, await restore(id))
  for (const id of 'abc') await world.tick(10, [id])
  expect(world.at('c').node.status().role).toBe('leader')
})

test('restored members that campaign at the same time elect a leader in the first attempt', async () => {
  await using world = new World()
  world.random = () => 0
  for (const id of 'abc') await world.start(id, {}, await restore(id))
  await world.tick(10)
  expect(world.at('a').node.status().role).toBe('leader')
})

test('a restored learner is not needed for the first election, and can start late', async () => {
  await using world = new World()
  const all = { ...bootstrapMembership(membership), voters: ['a', 'b'], learners: ['c'] }
  for (const id of 'ab') await world.start(id, {}, await restore(id, { membership: all }))
  await write(world, 'a', 'new')
  const { machine } = await world.start('c', {}, await restore('c', { membership: all }))
  await world.tick(5)
  expect(machine.state).toEqual(['kept', 'new'])
})

test('a restored member can be recovered before its first election', async () => {
  await using world = new World()
  const disk = await restore('a')
  await recoverCluster(new TestStorage(disk), { id: 'a', members: [peer('a')] })
  await world.start('a', {}, disk)
  await write(world, 'a', 'new')
  expect(world.at('a').machine.state).toEqual(['kept', 'new'])
})

test('members that the restore has skipped elect no leader, and advise a recovery', async () => {
  await using world = new World()
  await world.start('a', { membership }, await restore('a'))
  for (const id of 'bc') await world.start(id, { membership })
  await world.tick(60)
  for (const id of 'bc') {
    expect(world.at(id).node.status().leader).toBeNull()
    expect(world.at(id).warnings).toEqual([expect.stringContaining('recoverCluster')])
  }
})

test('an empty member joins the cluster of its snapshot, even if another leader contacts it', async () => {
  await using world = new World()
  const a = await world.start('a', { foundsWithMajority: true }, await restore('a'))
  const { storage, node } = await world.start('c', { membership, foundsWithMajority: true })
  storage.snapshotWrites.isShut = true
  await world.elect('a')
  await world.tick(3)
  await world.deliver({
    ...heartbeat({ from: 'b', term: node.status().term + 1 }),
    to: 'c',
    clusterId: 7,
  })
  storage.snapshotWrites.open()
  await world.settle()
  expect(storage.disk.load().owner?.cluster).toBe(a.storage.disk.load().owner?.cluster)
})

test('the cluster id depends on neither the release, the chunks nor the order of the members', async () => {
  async function* byteByByte() {
    for (const byte of BACKUP) yield Uint8Array.of(byte)
  }
  const other = await restore('b', { backup: byteByByte(), membership: membership.toReversed() })
  const { owner } = (await restore('a')).load()
  expect(other.load().owner?.cluster).toBe(owner?.cluster)
  expect(owner?.cluster).toMatchInlineSnapshot(`1339286728539734`)
})

test('a later restore has a higher term, and the time of an earlier one is rejected', async () => {
  const { term } = (await restore('a')).hardState
  expect((await restore('a', { restoredAt: after(1_000) })).hardState.term).toBe(term + 1e6)
  const backup = await backupOf('kept', { term, index: 9 })
  await expect(restore('a', { backup })).rejects.toThrow('too early')
})

test.each([
  [{ restoredAt: undefined }, 'requires restoredAt'],
  [{ restoredAt: undefined, address: 'at-a' }, 'requires restoredAt'],
  [{ restoredAt: after(-HOUR_MS - 1) }, 'more than an hour'],
  [{ restoredAt: after(HOUR_MS + 1) }, 'more than an hour'],
  [{ restoredAt: restoredAt.getTime() }, 'restoredAt must be a Date'],
  [{ restoredAt: new Date('yesterday') }, 'must be the current time'],
  [{ restoredAt: new Date(restoredAt.getTime() * 1_000) }, 'must be the current time'],
  [{ restoredAt: new Date(restoredAt.getTime() / 1_000) }, 'too early'],
  [{ membership: undefined }, 'requires membership'],
  [{ id: 'd' }, 'must contain "d"'],
])('%o is rejected before anything is written', async (changes, message) => {
  const disk = new Disk()
  await expect(restore('a', changes as Changes, disk)).rejects.toThrow(message)
  expect(disk.load()).toEqual(new Disk().load())
})

test('a storage that holds data is rejected, and is not modified', async () => {
  const disk = await restore('a')
  const before = structuredClone(disk.load())
  const changes = { backup: await backupOf('other'), restoredAt: after(1_000) }
  await expect(restore('a', changes, disk)).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
  expect(disk.load()).toEqual(before)
})

async function* unreadable(): AsyncGenerator<Uint8Array> {
  yield await Promise.reject(new Error('the file is missing'))
}

// Loading creates a directory, on which a member that has lost its data could then start.
test.each([
  ['all members', { membership, restoredAt }],
  ['one member', { address: 'at-a' }],
])('a restore onto %s does not load the storage for an unusable backup', async (_, options) => {
  const storage = new TestStorage(new Disk())
  const load = vi.spyOn(storage, 'load')
  for (const backup of [unreadable(), new Uint8Array(), text('another file'.repeat(9))])
    await expect(restoreNode(storage, backup, { id: 'a', ...options })).rejects.toThrow(
      /is missing|nothing was restored/,
    )
  expect(load).not.toHaveBeenCalled()
})

test('a restore that begins within an hour may take longer', async () => {
  let elapsedMs = HOUR_MS
  async function* slow() {
    for (const byte of BACKUP) {
      yield Uint8Array.of(byte)
      elapsedMs += HOUR_MS
    }
  }
  const environment = { ...clock(0), timeOfDay: () => after(elapsedMs).getTime() }
  const backup = slow()
  expect((await restore('a', { backup, environment })).load()).toEqual((await restore('a')).load())
})

test('a backup whose term is ahead of the clock can be restored with a time just after it', async () => {
  const [ahead, environment] = [after(100 * HOUR_MS), clock(100 * HOUR_MS)]
  const { term } = (await restore('a', { restoredAt: ahead, environment })).hardState
  const backup = await backupOf('kept', { term, index: 9 })
  const disk = await restore('a', { backup, restoredAt: after(101 * HOUR_MS) })
  expect(disk.hardState.term).toBeGreaterThan(term)
  const tooLate = { backup, restoredAt: after(102 * HOUR_MS) }
  await expect(restore('a', tooLate)).rejects.toThrow('more than an hour')
})

test.each(['membership', 'contacts'])(
  'a member that was restored alone does not start if its %s option names others',
  async (option) => {
    await using world = new World()
    const disk = new Disk()
    await restoreNode(new TestStorage(disk), BACKUP, peer('a'))
    expect((await world.start('a', { [option]: [peer('a')] }, disk)).warnings).toEqual([])
    const advice = expect.stringMatching(/separate cluster.* b, c\. .*addMember/)
    await expect(world.restart('a', { [option]: membership })).rejects.toMatchObject({
      code: 'WRONG_STORAGE',
      message: advice,
    })
    const trusting = { [option]: membership, foundsWithMajority: true }
    expect((await world.start('a', trusting, disk)).warnings).toEqual([advice])
  },
)

test('a member that was imported alone does not start if its options name others', async () => {
  await using world = new World()
  const disk = new Disk()
  await bootstrapFromState(new TestStorage(disk), { ...peer('a'), stateMachine: new ListMachine() })
  await expect(world.start('a', { membership }, disk)).rejects.toMatchObject({
    code: 'WRONG_STORAGE',
  })
})

test('a sole initial member that has moved still starts if its contacts name others', async () => {
  await using world = await World.of(['a'])
  const { node } = await world.restart('a', { address: 'elsewhere' })
  await world.tick(20)
  await Promise.all([node.snapshot(), world.tick()])
  expect(node.status().membershipIndex).toBeGreaterThan(1)
  await world.restart('a', { contacts: membership })
  await write(world, 'a', 'new')
  expect(world.at('a').machine.state).toEqual(['new'])
})

test('a source may reuse its buffer, even if the storage keeps the chunks', async () => {
  const backup = await backupOf('abcdefghijklmnopqrstuvwxyz')
  async function* reusing() {
    const buffer = new Uint8Array(8)
    for (let at = 0; at < backup.length; at += buffer.length) {
      buffer.set(backup.subarray(at, at + buffer.length))
      yield buffer.subarray(0, backup.length - at)
    }
  }
  const storage = new TestStorage(new Disk())
  const kept: Uint8Array[] = []
  storage.writeSnapshot = async (_, chunks) => {
    for await (const chunk of chunks) kept.push(chunk)
  }
  await restoreNode(storage, reusing(), peer('a'))
  expect(kept.flatMap((chunk) => [...chunk])).toEqual([...text('["abcdefghijklmnopqrstuvwxyz"]')])
})
