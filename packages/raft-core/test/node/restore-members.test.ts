import { expect, test, vi } from 'vitest'
import { type RestoreMemberOptions, restoreNode, systemEnvironment } from '../../src/index.ts'
import { encodeBackup } from '../../src/node/backup/backup-format.ts'
import { bytesOf, streamOf } from '../support/backups.ts'
import { Disk } from '../support/disk.ts'
import { heartbeat, text } from '../support/messages.ts'
import { TestStorage, watchOutcome, World } from '../support/world.ts'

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

test.each(['abc', 'cab', 'bca'])(
  'a majority serves with different clocks, in the order %s',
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
    expect(outcomes).toEqual(['failed', 'done', 'done'])
    for (const { machine, warnings } of world.members.values())
      expect([machine.state, warnings]).toEqual([['kept', order[1], order[2]], []])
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
  await world.elect('a')
  watchOutcome(world.at('a').node.propose(text('new')))
  await world.tick(30)
  expect(world.at('b').machine.state).toEqual(['kept', 'new'])
  expect(world.at('c').node.status().leader).toBeNull()
  for (const id of 'ac')
    expect(world.at(id).warnings.join()).toMatch(
      /another cluster.*new Date\(\).*delete the storage.*restoredAt.*addresses/,
    )
})

test('an old member is rejected with a warning', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  for (const id of 'ab') await world.at(id).node.close()
  for (const id of 'ab') await world.start(id, { membership }, await restore(id))
  await world.tick(40)
  expect(world.at('a').node.status().leader).not.toBeNull()
  expect(world.at('c').node.status().leader).toBeNull()
  expect(world.at('c').warnings.join()).toContain('another cluster')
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
  const a = await world.start('a', { trustsEmptyStorage: true }, await restore('a'))
  const { storage, node } = await world.start('c', { membership, trustsEmptyStorage: true })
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
  'a member that was restored alone warns if its %s option names others',
  async (option) => {
    await using world = new World()
    const disk = new Disk()
    await restoreNode(new TestStorage(disk), BACKUP, peer('a'))
    expect((await world.start('a', { [option]: [peer('a')] }, disk)).warnings).toEqual([])
    const { warnings } = await world.restart('a', { [option]: membership })
    expect(warnings).toEqual([expect.stringMatching(/separate cluster.* b, c\. .*addMember/)])
  },
)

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
