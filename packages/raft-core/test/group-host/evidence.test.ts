/** Tests the rules of the group host's design page: no call acts on silence or on a guessed identity. */
import { LONG, scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { stream } from '../../src/conformance/applying.ts'
import { collect } from '../../src/conformance/check.ts'
import { wrapStorage } from '../../src/wrap.ts'
import { pass, until } from '../shared-transport/network.ts'
import { text } from '../support/messages.ts'
import { type Directory, FIXED, Hosts, startRoom } from './hosts.ts'

const ABC = ['a', 'b', 'c']
const FAILING = { start: () => Promise.reject(new Error('too many open files')) }
const startAfter = (delayMs: number): { start: typeof startRoom } => ({
  start: (options, name) => pass(delayMs).then(() => startRoom(options, name)),
})
const SLOW = startAfter(5_000)

/** Waits until each host has saved its view of the group. */
function withRoom(ids = 'abc', members = ABC): Promise<Hosts> {
  return Hosts.startWithRoom(ids, members, 1_500)
}

async function identityOf(hosts: Hosts, id = 'a'): Promise<string> {
  return (await hosts.at(id).describe('room'))!.identity
}

/** Makes a stopped process's record look like one of release 0.8. */
function removeIdentity(hosts: Hosts, id: string): void {
  const stored = hosts.directory(id).groups.get('room')!
  stored.record = stored.record!.replaceAll(/"id":"\w+",/g, '')
}

function outcomes(calls: readonly Promise<unknown>[]): Promise<string[]> {
  return Promise.all(calls.map((call) => call.then(() => 'done').catch(({ code }) => code)))
}

describe('silence', () => {
  test('of a connecting process does not make a used name look free', async () => {
    const hosts = await withRoom('abcd')
    hosts.network.partition('d')
    const creating = outcomes([hosts.at('d').create('room', ['d'])])
    await pass(1_000)
    hosts.network.heal()
    expect(await creating).toEqual(['MEMBERSHIP_CHANGE_REFUSED'])
  })

  test('makes restore and recover reject, and name the process', async () => {
    const hosts = await withRoom()
    const backup = await collect(hosts.at('a').backup('room'))
    await hosts.stop('bc')
    await pass(3_000)
    const message = expect.stringContaining('b and c did not respond')
    await expect(hosts.at('a').restore('copy', stream([backup]))).rejects.toMatchObject({
      code: 'UNAVAILABLE',
      message,
    })
    await expect(hosts.at('a').recover('room')).rejects.toMatchObject({
      code: 'RECOVERY_REFUSED',
      message,
    })
    expect(hosts.at('a').list()).toEqual(['room'])
  })

  test(
    'of the current members stops a deletion on a process with an outdated view',
    LONG,
    async () => {
      const hosts = await withRoom('abcd')
      await hosts.stop('a')
      await hosts.at('c').move('room', { from: 'b', to: 'd' })
      await pass(3_000)
      hosts.network.partition('ab')
      await hosts.start('a')
      await expect(hosts.at('a').delete('room')).rejects.toMatchObject({ code: 'UNAVAILABLE' })
      hosts.network.heal()
      await pass(100_000)
      expect(await hosts.read('a', 'room')).toEqual(['first'])
    },
  )

  test('of the current members stops a deletion whose view has only retired voters', async () => {
    const hosts = await withRoom('abcde')
    await hosts.stop('a')
    await hosts.at('b').move('room', { members: ['b', 'd', 'e'] })
    await hosts.stop('bc')
    hosts.network.partition('a')
    await hosts.start('a')
    hosts.keepPeers('ade')
    await expect(hosts.at('a').delete('room')).rejects.toThrow('d and e did not respond')
  })

  test('stops a repeated deletion only if it began after the first one', LONG, async () => {
    const hosts = await withRoom()
    await hosts.stop('c')
    const deletions = Array.from('aab', (id) => hosts.at(id).delete('room'))
    expect(await outcomes(deletions)).toEqual(['done', 'done', 'done'])
    await pass(60_000)
    await hosts.at('b').delete('room')
    await hosts.start('c')
    await until(() => hosts.storing('room') === '')
    await hosts.at('c').create('room', ['c'])
    await hosts.stop('c')
    await expect(hosts.at('a').delete('room')).rejects.toMatchObject({ code: 'UNAVAILABLE' })
  })

  test('does not delete a replica of release 0.7 that is still starting', async () => {
    const hosts = await withRoom()
    await hosts.stop('abc')
    hosts.directory('a').groups.get('room')!.record = null
    await hosts.start('a', SLOW)
    await expect(hosts.at('a').delete('room')).rejects.toMatchObject({ code: 'UNAVAILABLE' })
    expect(hosts.storing('room')).toBe('abc')
  })

  test('of the voters does not free a name that an empty replica reports', LONG, async () => {
    const hosts = await withRoom('abcde')
    const isCut = (from: string, to: string) => 'de'.includes(from) !== 'de'.includes(to)
    hosts.network.loses = ({ from, to }) => hosts.storing('room').includes('d') && isCut(from, to)
    const moving = outcomes([hosts.at('a').move('room', { to: 'd' })])
    await until(() => hosts.storing('room').includes('d'))
    await pass(3_000)
    await expect(hosts.at('e').create('room', ['e'])).rejects.toThrow('it already exists on d')
    await moving
  })

  test('of the processes to which a group may have moved stops create', async () => {
    const hosts = await withRoom('ab', ['a'])
    await hosts.at('a').move('room', { members: ['b'] })
    await until(() => hosts.storing('room') === 'b')
    await hosts.stop('b')
    await expect(hosts.at('a').create('room', ['a'], FIXED)).rejects.toMatchObject({
      code: 'UNAVAILABLE',
    })
  })
})

describe('recover', () => {
  /** Only b and c have the second write, and they are stopped. */
  async function withLaggingMember(): Promise<Hosts> {
    const hosts = await withRoom()
    await hosts.stop('a')
    await hosts.write('b', 'room', 'second')
    await hosts.stop('bc')
    await hosts.start('a')
    return hosts
  }

  test.each([
    ['starts slowly', SLOW, 'nothing was changed'],
    ['is still starting', startAfter(20_000), 'has not started yet'],
    ['has failed', FAILING, 'can form a majority'],
  ])('is rejected while a majority %s', async (_, options, reason) => {
    const hosts = await withLaggingMember()
    for (const id of 'bc') await hosts.start(id, options)
    await expect(hosts.at('a').recover('room')).rejects.toThrow(reason)
    expect(hosts.storing('room')).toBe('abc')
  })

  test('compares the log of a replica that has failed', async () => {
    const hosts = await withLaggingMember()
    await hosts.start('b', FAILING)
    hosts.keepPeers('ab')
    await expect(hosts.at('a').recover('room')).rejects.toThrow('b has a more recent log')
  })

  test('compares the log of a failed replica that has compacted all its entries', async () => {
    const hosts = await withLaggingMember()
    const disk = hosts.directory('b').groups.get('room')!.disk!
    const { term, index } = disk.entries.at(-1)!
    disk.compact({ term, index })
    await hosts.start('b', FAILING)
    hosts.keepPeers('ab')
    await expect(hosts.at('a').recover('room')).rejects.toThrow('b has a more recent log')
  })

  test('does not count a failed replica towards a majority', async () => {
    const hosts = await withRoom()
    await hosts.stop('bc')
    await hosts.start('b', FAILING)
    hosts.keepPeers('ab')
    await pass(3_000)
    const before = await identityOf(hosts)
    await hosts.at('a').recover('room')
    expect(await hosts.read('a', 'room')).toEqual(['first'])
    expect(await identityOf(hosts)).not.toBe(before)
    await until(() => hosts.storing('room') === 'ac')
  })

  test('succeeds on at most one of two concurrent survivors', async () => {
    const hosts = await withRoom('abcde', [...ABC, 'd', 'e'])
    await hosts.stop('cde')
    hosts.keepPeers('ab')
    await pass(5_000)
    const recover = (id: string) => hosts.at(id).recover('room')
    expect(await outcomes([recover('a'), recover('b')])).toContain('RECOVERY_REFUSED')
    await outcomes([recover('a')])
    await outcomes([recover('b')])
    await until(() => hosts.at('a').list().length + hosts.at('b').list().length === 1)
    expect(await hosts.read(hosts.storing('room')[0]!, 'room')).toEqual(['first'])
  })

  test('gives a cluster id to a group that has never had a leader', async () => {
    const hosts = new Hosts(ABC)
    await (await hosts.start('a')).create('room', ABC, FIXED)
    hosts.keepPeers('a')
    const { node } = await hosts.at('a').recover('room')
    await hosts.write('a', 'room', 'first')
    expect(hosts.directory('a').groups.get('room')!.record).toMatch(/"cluster":\d+/)
    expect(node.status().role).toBe('leader')
  })

  test('does not escape a concurrent deletion', async () => {
    const hosts = await withRoom('abcd')
    await hosts.stop('bc')
    hosts.keepPeers('ad')
    await pass(5_000)
    const [deleted] = await outcomes([hosts.at('d').delete('room'), hosts.at('a').recover('room')])
    expect([deleted, hosts.at('a').list()]).toEqual(['done', []])
  })

  test('completes after its log was unreadable once', async () => {
    const hosts = await withRoom()
    await hosts.stop('abc')
    const disk = hosts.directory('a').open()
    let failures = 0
    const group: typeof disk.group = (...parameters) => {
      const storage = disk.group(...parameters)
      const load = () => (failures-- > 0 ? Promise.reject(new Error('EMFILE')) : storage.load())
      return wrapStorage(storage, { load })
    }
    await hosts.start('a', { disk: { ...disk, group } })
    hosts.keepPeers('a')
    await pass(3_000)
    const firstCommands = async () => ((failures = 1), [])
    const recovering = hosts.at('a').recover('room', { firstCommands })
    expect(await outcomes([recovering])).toEqual(['OUTCOME_UNKNOWN'])
    await pass(5_000)
    expect(await hosts.read('a', 'room')).toEqual(['first'])
  })

  test('works on a survivor that has begun to remove itself', async () => {
    const hosts = await withRoom('ab', ['a', 'b'])
    const leader = (await hosts.at('a').describe('room'))!.leader!
    const { node } = (await hosts.at(leader).get('room'))!
    hosts.network.loses = () => node.status().membership.voters.length === 1
    await outcomes([node.changeMembership([{ type: 'remove', id: leader }])])
    await hosts.stop(leader === 'a' ? 'b' : 'a')
    hosts.keepPeers(leader)
    await until(() => node.status().leader === null)
    await hosts.at(leader).recover('room')
    expect(await hosts.read(leader, 'room')).toEqual(['first'])
  })

  test('keeps the identity if it has no effect, and otherwise has an unknown outcome', async () => {
    const hosts = await withRoom()
    await hosts.stop('bc')
    hosts.keepPeers('a')
    await pass(3_000)
    const before = await identityOf(hosts)
    const failure = new Error('cannot open')
    const fail = () => Promise.reject(failure)
    await expect(hosts.at('a').recover('room', { openState: fail })).rejects.toBe(failure)
    expect(await identityOf(hosts)).toBe(before)
    await expect(hosts.at('a').recover('room', { firstCommands: fail })).rejects.toMatchObject({
      code: 'OUTCOME_UNKNOWN',
      message: expect.stringContaining(failure.message),
    })
    expect(await identityOf(hosts)).not.toBe(before)
  })
})

describe('an identity', () => {
  test('is described with the members and the leader, on any process', async () => {
    const hosts = await withRoom('abcd')
    const description = await hosts.at('d').describe('room')
    expect(description).toMatchObject({ members: ABC, learners: [], leader: expect.toBeOneOf(ABC) })
    expect(await hosts.at('b').describe('room')).toEqual(description)
    expect(await hosts.at('d').describe('other')).toBeUndefined()
    await hosts.stop('c')
    await expect(hosts.at('d').describe('other')).rejects.toMatchObject({ code: 'UNAVAILABLE' })
  })

  test('keeps a retried delete or move from affecting a later group', async () => {
    const hosts = await withRoom()
    const identity = await identityOf(hosts)
    await hosts.at('a').delete('room', { identity })
    await hosts.at('a').create('room', ABC)
    await hosts.at('b').delete('room', { identity })
    await expect(hosts.at('b').move('room', { from: 'c' }, { identity })).rejects.toThrow(
      'no process has this group',
    )
    expect(await hosts.voters('a', 'room')).toBe('a~1,b~1,c~1')
  })

  test('that is undefined selects no group', async () => {
    const hosts = await withRoom()
    const options = { identity: undefined } as never
    await expect(hosts.at('a').delete('room', options)).rejects.toThrow(TypeError)
    expect(await hosts.at('a').get('room', 0 as never)).toBeDefined()
  })

  test('is inferred for a group of release 0.8', async () => {
    const hosts = await withRoom('abcd')
    await hosts.stop('abc')
    for (const id of ABC) {
      removeIdentity(hosts, id)
      await hosts.start(id)
    }
    const identity = await identityOf(hosts, 'd')
    expect(identity).toMatch(/^cluster-/)
    await hosts.at('d').move('room', { members: ['b', 'c', 'd'] }, { identity })
    await hosts.at('a').delete('room', { identity: 'voters-a,b,c' })
    expect(hosts.storing('room')).toBe('')
  })

  test('that was inferred does not select the group after its recovery', async () => {
    const hosts = await withRoom('abcde', ['a', 'b', 'd'])
    await hosts.at('a').move('room', { members: ABC })
    await until(() => hosts.storing('room') === 'abc')
    await hosts.stop('abcd')
    for (const id of 'ad') removeIdentity(hosts, id)
    for (const id of 'ad') await hosts.start(id)
    hosts.keepPeers('ade')
    await pass(5_000)
    const identity = await identityOf(hosts)
    await hosts.at('a').recover('room')
    await hosts.stop('e')
    await outcomes([hosts.at('d').delete('room', { identity })])
    expect(await hosts.read('a', 'room')).toEqual(['first'])
  })

  test('is not shared by concurrent restores', async () => {
    const hosts = await withRoom()
    const backup = await collect(hosts.at('a').backup('room'))
    const restore = (id: string) => hosts.at(id).restore('copy', stream([backup]))
    await outcomes([restore('a'), restore('b'), hosts.at('c').create('copy', ['c'])])
    expect(hosts.storing('copy').length).toBeLessThan(2)
  })

  test("keeps a replica without entries from following another group's leader", async () => {
    const hosts = await Hosts.startConnected('abcd')
    hosts.network.partition('c')
    await hosts.at('c').create('room', ['c', 'd'], FIXED)
    const identity = await identityOf(hosts, 'c')
    await hosts.stop('d')
    await hosts.at('a').create('room', ABC, FIXED)
    await hosts.write('a', 'room', 'first')
    hosts.network.heal()
    await pass(5_000)
    expect(await hosts.at('c').describe('room')).toMatchObject({ identity, members: ['c', 'd'] })
  })
})

test('a group starts although its first start has failed, and its process has restarted', async () => {
  const hosts = new Hosts(['a'])
  await hosts.start('a', FAILING)
  expect(await outcomes([hosts.at('a').create('room', ['a'])])).toEqual(['OUTCOME_UNKNOWN'])
  await hosts.stop('a')
  await hosts.start('a')
  await hosts.write('a', 'room', 'first')
  expect(await hosts.voters('a', 'room')).toBe('a')
})

describe('move', () => {
  test('with members gives the voters of one of two concurrent calls', async () => {
    const hosts = await withRoom('abcde')
    const move = (id: string) => hosts.at(id).move('room', { members: ['a', 'b', id] })
    expect(await outcomes([move('d'), move('e')])).toContain('done')
    expect(await hosts.voters('a', 'room')).toMatch(/^a,b,[de](~1)?$/)
    await until(() => hosts.storing('room').length === 3)
  })

  test.each(['is catching up', 'has completed'])(
    'that %s is undone by the original members',
    async (state) => {
      const hosts = await withRoom('abcd')
      if (state === 'is catching up') await hosts.stop('d').then(() => hosts.start('d', FAILING))
      const moving = outcomes([hosts.at('a').move('room', { members: ['a', 'b', 'd'] })])
      await pass(2_000)
      await hosts.at('b').move('room', { members: ABC })
      expect(await moving).toEqual([
        state === 'has completed' ? 'done' : 'MEMBERSHIP_CHANGE_REFUSED',
      ])
      await hosts.read('a', 'room')
      expect(await hosts.at('a').describe('room')).toMatchObject({ members: ABC, learners: [] })
    },
  )

  test('with from and to is cancelled at any step by the original members', LONG, async () => {
    const hosts = await Hosts.start('abcd')
    const names = Array.from({ length: scaled(6, 30) }, (_, at) => `room-${at}`)
    for (const name of names) {
      await hosts.at('a').create(name, ABC)
      await hosts.write('a', name, 'first')
    }
    await pass(2_000)
    for (const [at, name] of names.entries()) {
      const cancel = new AbortController()
      const moving = outcomes([hosts.at('b').move(name, { from: 'a', to: 'd' }, cancel)])
      await pass(at * scaled(2, 1))
      cancel.abort()
      await moving
      await hosts.at('b').move(name, { members: ABC })
      await pass(100)
    }
    await pass(2_000)
    for (const name of names)
      expect((await hosts.at('b').describe(name))!.members.toSorted()).toEqual(ABC)
  })

  test('that is invalid does not cancel another one', async () => {
    const hosts = await withRoom('abcd')
    await hosts.stop('d')
    await hosts.start('d', SLOW)
    const moving = hosts.at('a').move('room', { members: ['a', 'b', 'd'] })
    await pass(1_000)
    const invalid = hosts.at('b').move('room', { members: ['typo'] })
    expect(await outcomes([moving, invalid])).toEqual(['done', 'MEMBERSHIP_CHANGE_REFUSED'])
  })

  test('leaves no replica behind if the entry that adds it is overwritten', async () => {
    const hosts = await withRoom('abcd')
    const leader = (await hosts.at('a').describe('room'))!.leader!
    const { node } = (await hosts.at(leader).get('room'))!
    const other = ABC.find((id) => id !== leader)!
    const isAdding = () => node.status().membership.learners.length > 0
    const side = [leader, 'd']
    hosts.network.loses = ({ from, to }) => isAdding() && side.includes(from) !== side.includes(to)
    const cancel = new AbortController()
    const moving = outcomes([hosts.at(leader).move('room', { to: 'd' }, cancel)])
    await until(() => hosts.storing('room') === 'abcd')
    cancel.abort()
    await moving
    await pass(5_000)
    await hosts.write(other, 'room', 'second')
    hosts.network.heal()
    await until(() => hosts.storing('room') === 'abc')
    await hosts.at(other).move('room', { to: 'd' })
    expect(await hosts.read('d', 'room')).toEqual(['first', 'second'])
  })

  test('does not delete a replica whose removal is not committed', async () => {
    const hosts = await withRoom()
    const leader = (await hosts.at('a').describe('room'))!.leader!
    const { node } = (await hosts.at(leader).get('room'))!
    const [victim, other] = ABC.filter((id) => id !== leader) as [string, string]
    const isRemoving = () => node.status().membership.voters.length === 2
    hosts.network.loses = ({ from, to }) => isRemoving() && (from === other || to === other)
    const removing = outcomes([node.changeMembership([{ type: 'remove', id: victim }])])
    await until(isRemoving)
    await outcomes([hosts.at(victim).create('room', ABC)])
    expect(hosts.storing('room')).toBe('abc')
    await removing
  })
})

describe('allowRollback', () => {
  test('rebuilds every group from its most recent copy, whichever starts last', async () => {
    const hosts = await withRoom()
    const copies = new Map<string, Directory>()
    for (const id of ABC) {
      await hosts.write(id, 'room', `before the copy of ${id}`)
      copies.set(id, hosts.directory(id).copy())
    }
    const expected = [...(await hosts.read('c', 'room'))]
    await hosts.stop('abc')
    await pass(1_000)
    for (const [id, copy] of copies) hosts.directories.set(id, copy)
    for (const id of 'ab') await hosts.start(id, { allowRollback: true })
    await pass(100_000)
    expect(hosts.at('a').status().rollback).toEqual({ awaitedPeers: ['c'], groups: ['room'] })
    await expect(hosts.at('a').get('room')).rejects.toMatchObject({ code: 'UNAVAILABLE' })
    await hosts.start('c', { allowRollback: true })
    await pass(5_000)
    for (const id of ABC) {
      expect(await hosts.read(id, 'room')).toEqual(expected)
      expect(hosts.at(id).status().rollback).toEqual({ awaitedPeers: [], groups: [] })
    }
  })

  test('rebuilds a group that has never had a leader, and gives it a cluster id', async () => {
    const hosts = new Hosts(ABC)
    await (await hosts.start('a')).create('room', ABC, FIXED)
    await hosts.stop('a')
    for (const id of ABC) await hosts.start(id, { allowRollback: true })
    await until(() => hosts.at('a').status().rollback?.groups.length === 0)
    await hosts.write('a', 'room', 'first')
    expect(await hosts.read('c', 'room')).toEqual(['first'])
    expect(hosts.directory('a').groups.get('room')!.record).toMatch(/"cluster":\d+/)
  })

  test('on one process replaces its replica from the majority', async () => {
    const hosts = await withRoom()
    const copy = hosts.directory('c').copy()
    await hosts.write('c', 'room', 'second')
    await hosts.stop('c')
    hosts.directories.set('c', copy)
    await hosts.start('c', { allowRollback: true })
    await pass(10_000)
    expect(await hosts.read('c', 'room')).toEqual(['first', 'second'])
    expect(await hosts.voters('c', 'room')).toBe('a,b,c~1')
  })

  test('rebuilds one group if only some copies have stored its identity', async () => {
    const hosts = await withRoom()
    await hosts.stop('abc')
    removeIdentity(hosts, 'a')
    for (const id of ABC) await hosts.start(id, { allowRollback: true })
    await pass(20_000)
    for (const id of ABC) await hosts.write(id, 'room', id)
    expect(await hosts.read('a', 'room')).toEqual(['first', ...ABC])
  })

  test('keeps the only copy, although another one knows of a later recovery', async () => {
    const hosts = await withRoom('abcde', [...ABC, 'd', 'e'])
    const copy = hosts.directory('a').copy()
    await hosts.stop('cde')
    hosts.keepPeers('ab')
    await pass(5_000)
    await hosts.at('a').recover('room')
    await until(() => !hosts.storing('room').includes('b'))
    expect(hosts.warnings.join()).not.toContain('cannot join')
    await hosts.stop('ab')
    hosts.directories.set('a', copy)
    for (const id of 'ab') await hosts.start(id, { allowRollback: true })
    hosts.keepPeers('ab')
    await pass(30_000)
    expect(await hosts.read('b', 'room')).toEqual(['first'])
  })

  test('keeps the other copies until the chosen one has started', LONG, async () => {
    const hosts = await withRoom()
    await hosts.stop('abc')
    await hosts.start('a', { allowRollback: true, ...FAILING })
    for (const id of 'bc') await hosts.start(id, { allowRollback: true })
    await pass(100_000)
    expect(hosts.at('b').status().rollback?.groups).toEqual(['room'])
    await hosts.stop('a')
    hosts.directories.delete('a')
    await hosts.start('a', { allowRollback: true })
    await pass(100_000)
    expect(await hosts.read('a', 'room')).toEqual(['first'])
  })

  test('does not vote in a group whose creation its copy has forgotten', async () => {
    const hosts = await Hosts.startConnected('abc')
    const copy = hosts.directory('c').copy()
    hosts.network.loses = ({ from, to }) =>
      hosts.storing('room').includes('b') && (from === 'b' || to === 'b')
    await hosts.at('a').create('room', ABC)
    await hosts.write('a', 'room', 'first')
    await hosts.stop('ac')
    hosts.directories.set('c', copy)
    hosts.network.heal()
    await hosts.start('c', { allowRollback: true })
    await pass(30_000)
    await hosts.start('a')
    await pass(100_000)
    expect(await hosts.read('c', 'room')).toEqual(['first'])
  })

  test('does not rebuild a group that is created afterwards', async () => {
    const hosts = await Hosts.start('abc', { allowRollback: true })
    await pass(5_000)
    await hosts.at('a').create('room', ABC)
    await pass(10_000)
    expect(await hosts.voters('c', 'room')).toBe('a,b,c')
  })

  test('replaces a learner that its copy has forgotten', LONG, async () => {
    const hosts = await withRoom('abcd')
    const copy = hosts.directory('d').copy()
    const leader = (await hosts.at('a').describe('room'))!.leader!
    const { node } = (await hosts.at(leader).get('room'))!
    await node.changeMembership([{ type: 'add-learner', peer: { id: 'd', address: 'd' } }])
    await pass(3_000)
    await hosts.stop('d')
    hosts.directories.set('d', copy)
    await hosts.start('d', { allowRollback: true })
    await hosts.write('a', 'room', 'second')
    await pass(100_000)
    expect(await hosts.read('d', 'room')).toEqual(['first', 'second'])
  })

  test('does not let a forgotten tombstone delete a later group', async () => {
    const hosts = await Hosts.start('ab')
    const copy = hosts.directory('a').copy()
    await hosts.at('a').create('room', ['a'])
    await pass(2_000)
    await hosts.at('b').delete('room')
    await hosts.stop('ab')
    hosts.directories.set('a', copy)
    await hosts.start('a', { allowRollback: true })
    hosts.keepPeers('a')
    await hosts.at('a').create('room', ['a'])
    await hosts.write('a', 'room', 'first')
    hosts.at('a').setPeers(['a', 'b'].map((id) => ({ id, address: id })))
    await (await hosts.start('b')).describe('room')
    expect(await hosts.read('a', 'room')).toEqual(['first'])
  })
})

test("a peer's write count is compared with the start in which it was seen", async () => {
  const hosts = await withRoom()
  const copy = hosts.directory('c').copy()
  await hosts.write('c', 'room', 'second')
  await pass(200)
  await hosts.stop('abc')
  // The copy runs alone, until it has made more writes than the lost ones.
  hosts.directories.set('c', copy)
  await hosts.start('c')
  copy.writes += 1_000
  await hosts.start('a')
  expect((await hosts.at('c').stopped)?.message).toContain('"a" has seen writes that it lacks')
})

test('a backup on a partitioned member fails, instead of missing a write', async () => {
  const hosts = await withRoom()
  hosts.network.partition('c')
  await pass(5_000)
  await hosts.write('a', 'room', 'second')
  await expect(collect(hosts.at('c').backup('room'))).rejects.toMatchObject({ code: 'UNAVAILABLE' })
})

test('a deleted replica stops with a cause, which ends its watches with an error', async () => {
  const hosts = await withRoom()
  const rooms = await Promise.all(ABC.map((id) => hosts.at(id).get('room')))
  await hosts.at('a').delete('room')
  for (const room of rooms) expect(await room!.node.stopped).toMatchObject({ code: 'REMOVED' })
  await expect(rooms[0]!.node.propose(text('x'))).rejects.toMatchObject({ code: 'STOPPED' })
})

test.each(['create', 'delete', 'recover'] as const)(
  '%s has no effect if its signal aborts during the poll',
  async (method) => {
    const hosts = await withRoom('abc', ['a', 'b'])
    await hosts.stop(method === 'recover' ? 'b' : '')
    if (method === 'recover') hosts.keepPeers('ac')
    await pass(3_000)
    const [host, cancel, before] = [hosts.at('a'), new AbortController(), await identityOf(hosts)]
    hosts.network.partition('c')
    const options = { signal: cancel.signal }
    const call =
      method === 'create' ? host.create('new', ['a'], options) : host[method]('room', options)
    await pass(100)
    cancel.abort(new Error('cancelled'))
    await expect(call).rejects.toThrow('cancelled')
    hosts.network.heal()
    await pass(5_000)
    expect([host.list(), await identityOf(hosts)]).toEqual([['room'], before])
  },
)
