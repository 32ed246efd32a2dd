import { describe, expect, test } from 'vitest'
import { recoverCluster, restoreNode } from '../../src/index.ts'
import type { Message } from '../../src/messages.ts'
import { collect } from '../../src/conformance/check.ts'
import { streamOf } from '../support/backups.ts'
import { Disk } from '../support/disk.ts'
import { heartbeat, preVote, text, timeoutNow, voters } from '../support/messages.ts'
import { TestStorage, watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
const membership = voters(...ids)
const peer = (id: string) => ({ id, address: `at-${id}` })
const leaders = (world: World, ...some: string[]) =>
  some.filter((id) => world.at(id).node.status().role === 'leader')

type Options = Parameters<World['start']>[1]

async function write(world: World, id: string, command: string): Promise<void> {
  const outcome = watchOutcome(world.at(id).node.propose(text(command)))
  for (let ticks = 0; ticks < 60 && outcome.state() === 'waiting'; ticks++) await world.tick()
  expect([outcome.state(), outcome.error()]).toEqual(['done', undefined])
}

async function add(world: World, leader: string, id: string): Promise<void> {
  await world.start(id, { contacts: [peer(leader)] })
  const added = watchOutcome(world.at(leader).node.addMember(peer(id)))
  await world.tick(5)
  expect(added.value()?.voters).toContain(id)
}

async function wipe(world: World, id: string, options: Options = { membership }): Promise<void> {
  await world.at(id).node.close()
  await world.start(id, options)
}

/** Commits a write on a and b, and then partitions a from the others. */
async function writeWithoutC(options: Options = {}): Promise<World> {
  const world = await World.of(ids, options)
  world.isolate('c')
  await write(world, 'a', 'acknowledged')
  world.isolate('a')
  return world
}

describe.each([
  ['membership', { membership }],
  ['contacts', { contacts: membership.peers }],
])('a wiped member that restarts with %s', (_, options) => {
  test.each([true, false])(
    'does not elect a member that lacks a write (preVote: %s)',
    async (preVote) => {
      await using world = await writeWithoutC({ preVote })
      await wipe(world, 'b', { ...options, preVote })
      await world.tick(60)
      expect(leaders(world, 'b', 'c')).toEqual([])
      world.heal()
      await write(world, 'c', 'later')
      expect(world.at('c').machine.state).toEqual(['acknowledged', 'later'])
    },
  )

  test('warns once without a leader, and advises a recovery', async () => {
    await using world = await writeWithoutC()
    await wipe(world, 'b', options)
    await world.tick(120)
    expect(world.at('b').warnings).toEqual([
      expect.stringMatching(/its data is lost.*replaceMember.*start every stopped.*recoverCluster/),
    ])
  })

  test('is rejected by a leader that was elected after the loss, and is offered no token', async () => {
    await using world = await World.of(ids)
    world.isolate('b')
    await wipe(world, 'b', options)
    await world.elect('c')
    world.heal()
    await world.tick(2)
    const { node, storage } = world.at('b')
    const recovery = recoverCluster(storage, { id: 'b', members: [peer('b')] })
    const errors = [
      node.stopped,
      ...[recovery, world.restart('b')].map((call) => call.catch((error: unknown) => error)),
    ]
    expect(await Promise.all(errors)).toMatchObject([
      { reason: 'lost-log', message: expect.stringMatching(/replaceMember.*never joined/) },
      { code: 'RECOVERY_REFUSED', message: expect.stringContaining('This one has no data') },
      { reason: 'lost-log', message: expect.stringMatching(/replaceMember.*never joined/) },
    ])
    expect((await Promise.all(errors)).join()).toMatch(
      /^(?!.*pass clearRejection).*clearRejection cannot help/,
    )
  })
})

test.each(['append-entries', 'heartbeat', 'install-snapshot'])(
  'a wiped member accepts no data, and sends no reply, if its first message is %s',
  async (type) => {
    await using world = await World.of(ids, { keepEntries: 0 })
    world.isolate('b')
    await write(world, 'a', 'x')
    await Promise.all([world.at('a').node.snapshot(), world.settle()])
    world.breaks = () => new Error('the stream has failed')
    world.heal()
    await world.tick(3)
    const message = [...world.sent, ...world.streams].findLast(
      (each) => each.type === type && each.to === 'b',
    )!
    world.isolate('b')
    await wipe(world, 'b')
    world.sent.length = 0
    if (message.type !== 'install-snapshot') await world.deliver(message)
    else watchOutcome(world.receiver('b').onSnapshot(message, () => expect.unreachable()))
    await world.settle()
    expect(await world.at('b').node.stopped).toMatchObject({ reason: 'lost-log' })
    expect(world.sent).toEqual([])
  },
)

test('a wiped majority neither founds a cluster nor elects the member with data', async () => {
  await using world = await writeWithoutC()
  for (const id of ['b', 'c']) await wipe(world, id)
  await world.tick(60)
  world.heal()
  await world.tick(60)
  expect(leaders(world, ...ids)).toEqual([])
})

test('a wiped member that had joined later is rejected, and can be replaced', async () => {
  await using world = await World.of(ids)
  await add(world, 'a', 'd')
  world.isolate('d')
  await wipe(world, 'd', { contacts: [peer('a')] })
  await world.elect('b')
  world.heal()
  await world.start('e', { contacts: [peer('a')] })
  const replaced = watchOutcome(
    world.at('b').node.replaceMember({ old: 'd', replacement: peer('e') }),
  )
  await world.tick(10)
  expect(await world.at('d').node.stopped).toMatchObject({ reason: 'lost-log' })
  expect(replaced.value()?.voters).toEqual(['a', 'b', 'c', 'e'])
})

test('a new node cannot be added as a voter', async () => {
  await using world = await World.of(ids)
  const change = watchOutcome(
    world.at('a').node.changeMembership([{ type: 'add-voter', peer: peer('d') }]),
  )
  await world.settle()
  expect(change.error()).toMatchObject({
    code: 'MEMBERSHIP_CHANGE_REFUSED',
    message: expect.stringContaining('addMember'),
  })
})

describe('a new cluster', () => {
  async function expectToWaitFor(world: World, id: string, missing: string): Promise<void> {
    const { node, warnings } = world.at(id)
    const requests = [watchOutcome(node.propose(text('x'))), watchOutcome(node.read())]
    await world.tick(150)
    const reason = `needs all its initial members once, and node ${id} waits for ${missing}`
    const message = expect.stringMatching(new RegExp(`${reason}$`))
    expect(requests.map((request) => request.error())).toMatchObject([
      { code: 'PROPOSAL_DROPPED', message },
      { code: 'UNAVAILABLE', message },
    ])
    expect(warnings).toEqual([expect.stringContaining(`${reason}. Start`)])
  }

  test('waits for an initial member that has not started, and names it', async () => {
    await using world = new World()
    for (const id of ['a', 'b']) await world.start(id, { membership })
    await expectToWaitFor(world, 'a', 'c')
    expect(world.at('a').warnings.join()).toContain('correct the membership option')
    await world.start('c', { membership })
    await write(world, 'a', 'x')
  })

  test.each([
    ['leader', 'a', 'd and e'],
    ['follower', 'b', 'c or d or e'],
  ])('names the members that have stopped after their vote on a %s', async (_, id, missing) => {
    await using world = new World()
    const five = ['a', 'b', 'c', 'd', 'e']
    for (const each of five) await world.start(each, { membership: voters(...five) })
    world.loses = ({ to, type }) => to > 'c' && type === 'append-entries'
    await world.elect('a')
    for (const each of ['d', 'e']) await world.at(each).node.close()
    await expectToWaitFor(world, id, missing)
    expect(world.at(id).warnings.join()).toContain('with its id and empty storage')
    world.heal()
    for (const each of ['d', 'e']) await world.start(each, { membership: voters(...five) })
    await write(world, id, 'x')
  })

  test('explains that nodes without a membership form no cluster', async () => {
    await using world = new World()
    const { node } = await world.start('a', { contacts: membership.peers })
    const proposal = watchOutcome(node.propose(text('x')))
    await world.tick(80)
    expect(String(proposal.error())).toContain('To create a cluster, pass membership')
  })

  test('warns again if it then waits for another member', async () => {
    await using world = new World()
    const { warnings } = await world.start('a', { membership })
    await world.tick(60)
    await world.start('b', { membership })
    await world.tick(60)
    expect(warnings.map((warning) => /waits for (.+?)\./.exec(warning)?.[1])).toEqual([
      'b and c',
      'c',
    ])
  })

  test('needs only a majority after its first write, even if all members crash', async () => {
    await using world = await World.of(ids)
    await Promise.all([world.at('a').node.propose(text('first')), world.settle()])
    world.isolate('a')
    for (const id of ['b', 'c']) {
      const { node, storage } = world.at(id)
      storage.appends.failure = new Error('the power has failed')
      await node.close()
      await world.start(id, { membership }, storage.disk)
    }
    await write(world, 'b', 'second')
    expect(world.at('b').machine.state).toEqual(['first', 'second'])
  })

  test.each([
    ['a mistyped id', voters('a', 'b', 'cc').peers],
    ['a mistyped address', [peer('a'), peer('b'), { id: 'c', address: 'nowhere' }]],
  ])('forms after a restart that corrects %s', async (_, mistyped) => {
    await using world = new World()
    for (const id of ['a', 'b']) await world.start(id, { membership: mistyped })
    await world.tick(30)
    for (const id of ['a', 'b']) await world.restart(id, { membership })
    await world.start('c', { membership })
    await write(world, 'a', 'x')
    expect(world.at('a').warnings).toEqual([])
    expect((await world.restart('a')).node.status().membership).toEqual(membership)
  })

  test('forms after an interruption, even if a storage does not keep the cluster id', async () => {
    await using world = new World()
    for (const id of ids) await world.start(id, { membership })
    world.loses = ({ type }) => type === 'append-entries'
    await world.elect('a')
    await world.at('a').node.close()
    world.at('a').storage.disk.owner = null
    await world.restart('a')
    world.heal()
    await write(world, 'a', 'x')
  })

  test('keeps its list once a member has an entry, or knows of a cluster', async () => {
    await using world = await writeWithoutC()
    await wipe(world, 'b')
    for (const id of ['b', 'c']) {
      const { node } = await world.restart(id, { membership: voters(id) })
      expect(node.status().membership).toEqual(membership)
    }
  })
})

describe('a sole initial member that starts empty after its cluster has grown', () => {
  const alone = { membership: voters('a') }
  const FOUNDED_AGAIN = {
    reason: 'lost-log',
    message: expect.stringContaining('created a new cluster'),
  }

  /** Grows a cluster from a, which is then partitioned and closed. */
  async function grow(...added: string[]): Promise<World> {
    const world = await World.of(['a'])
    await write(world, 'a', 'acknowledged')
    for (const id of added) await add(world, 'a', id)
    world.isolate('a')
    await world.at('a').node.close()
    return world
  }

  /** Lets the old members reach a, and checks that it still accepts a write. */
  async function expectToKeepServing(world: World): Promise<void> {
    world.heal()
    await world.tick(60)
    await write(world, 'a', 'still serving')
    expect(world.at('a').warnings.join()).toContain('another cluster')
  }

  describe('on a network', () => {
    const NETWORK = { isRunningAt: async () => false }
    const withoutAddress = { membership: [{ id: 'a', address: '' }] }
    const onSystemClock = { ...alone, environment: undefined as never }
    /** One second and an election timeout. */
    const WAIT_TICKS = 20

    test.each<[string, Options]>([
      ['membership', alone],
      ['address', { ...withoutAddress, address: 'at-a' }],
    ])('accepts no write before the leader stops it, if %s names it', async (_, options) => {
      await using world = await grow('b', 'c')
      await world.tick(40)
      world.transportTraits = NETWORK
      const { node } = await world.start('a', options)
      const stray = watchOutcome(node.propose(text('stray')))
      await world.tick(WAIT_TICKS - 3)
      world.heal()
      await world.tick(2)
      expect(stray.state()).toBe('failed')
      expect((await node.stopped)?.message).toContain('accepted no write')
      await expect(world.restart('a', options)).rejects.toMatchObject({ reason: 'lost-log' })
    })

    test('is stopped by a candidate, even if it was restarted during its wait', async () => {
      await using world = await grow('b')
      world.transportTraits = NETWORK
      await world.start('a', alone)
      await world.tick(WAIT_TICKS - 1)
      const { node } = await world.restart('a')
      await world.tick(2)
      expect(node.status().role).toBe('follower')
      const stopped = watchOutcome(node.stopped)
      await world.deliver({
        ...preVote({ from: 'b', to: 'a', term: 3, last: [2, 5] }),
        clusterId: 7,
      })
      expect(stopped.value()).toMatchObject({ reason: 'lost-log' })
    })

    test('leads after one second and an election timeout, and immediately after a restart', async () => {
      await using world = new World()
      world.transportTraits = NETWORK
      await world.start('a', alone)
      // Neither another cluster nor a request to campaign ends the wait.
      await world.deliver(heartbeat({ from: 'b', to: 'a', term: 9 }))
      await world.deliver(timeoutNow({ from: 'b', to: 'a', term: 1 }))
      await world.tick(WAIT_TICKS - 1)
      expect(world.at('a').node.status()).toMatchObject({ leader: null, term: 1 })
      await world.tick()
      expect(leaders(world, 'a')).toEqual(['a'])
      await world.restart('a', alone)
      expect(leaders(world, 'a')).toEqual(['a'])
    })

    test('leads immediately if it has no address', async () => {
      await using world = new World()
      world.transportTraits = NETWORK
      await world.start('a', withoutAddress)
      expect(leaders(world, 'a')).toEqual(['a'])
    })

    test('finishes its start as the leader on the system clock', async () => {
      await using world = new World()
      world.transportTraits = NETWORK
      const options = { ...onSystemClock, tickMs: 10, requestTimeoutTicks: 50 }
      const { node, warnings } = await world.start('a', options)
      expect([node.status().role, warnings]).toEqual(['leader', []])
    })

    test('fails to start on the system clock if the leader reaches it', async () => {
      await using world = new World()
      const message = { ...heartbeat({ from: 'b', to: 'a', term: 9 }), expectsData: true } as const
      world.transportTraits = { ...NETWORK, start: async ({ onMessage }) => onMessage(message) }
      const starting = world.start('a', onSystemClock)
      await expect(starting).rejects.toMatchObject({ code: 'WRONG_STORAGE', reason: 'lost-log' })
    })

    test('rejects with the reason of a signal that aborts its wait', async () => {
      await using world = new World()
      const controller = new AbortController()
      world.transportTraits = { ...NETWORK, start: async () => controller.abort('cancelled') }
      const options = { ...onSystemClock, signal: controller.signal }
      await expect(world.start('a', options)).rejects.toBe('cancelled')
    })

    test('leaves no timer running if a signal aborts its wait', async () => {
      await using world = new World()
      const controller = new AbortController()
      world.transportTraits = { ...NETWORK, start: async () => controller.abort('cancelled') }
      const options = { ...alone, handOver: true, signal: controller.signal }
      await expect(world.start('a', options)).rejects.toBe('cancelled')
      expect(world.timers('a')).toEqual([])
    })
  })

  test('stops when the leader reaches it, however late, and the cluster keeps serving', async () => {
    await using world = await grow('b', 'c')
    await world.start('a', alone)
    await write(world, 'a', 'stray')
    await world.restart('a', alone)
    await world.tick(40)
    world.heal()
    await world.tick(2)
    expect(await world.at('a').node.stopped).toMatchObject(FOUNDED_AGAIN)
    await expect(world.restart('a', alone)).rejects.toMatchObject({ reason: 'lost-log' })
    await write(world, 'b', 'later')
    expect(world.at('b').machine.state).toEqual(['acknowledged', 'later'])
  })

  test('stops when a leader that does not know the cluster id reaches it', async () => {
    await using world = await grow('b', 'c')
    await world.start('a', alone)
    await world.deliver({ ...heartbeat({ from: 'b', to: 'a', term: 9 }), expectsData: true })
    expect(await world.at('a').node.stopped).toMatchObject(FOUNDED_AGAIN)
  })

  test('stops although it has adopted the term of its recovered cluster', async () => {
    await using world = await grow('b', 'c')
    const term = 1_000_004
    const storage = new TestStorage(new Disk())
    storage.appends.isShut = true
    await world.start('a', { ...alone, storage })
    await world.deliver({ ...preVote({ from: 'b', to: 'a', term, last: [term, 9] }), clusterId: 7 })
    storage.appends.open()
    await world.tick(30)
    expect(world.at('a').node.status().term).toBeGreaterThan(1_000_000)
    await world.deliver({ ...heartbeat({ from: 'b', to: 'a', term }), expectsData: true })
    expect(await world.at('a').node.stopped).toMatchObject(FOUNDED_AGAIN)
  })

  test('is not stopped by a late message from its own former leader', async () => {
    await using world = await World.of(['a'])
    await add(world, 'a', 'b')
    await world.elect('b')
    await world.tick()
    const late = world.sent.findLast(({ type, from }) => type === 'heartbeat' && from === 'b')!
    await world.elect('a')
    watchOutcome(world.at('a').node.changeMembership([{ type: 'demote-voter', id: 'b' }]))
    await world.tick(3)
    await world.deliver(late)
    await write(world, 'a', 'x')
  })

  test('stops when a member without a quorum reaches it soon after its start', async () => {
    await using world = await grow('b')
    world.heal()
    await world.start('a', alone)
    await world.tick(25)
    expect(await world.at('a').node.stopped).toMatchObject(FOUNDED_AGAIN)
  })

  test.each([
    ['has run for a while', (world: World) => world.tick(300)],
    ['has restarted', (world: World) => world.restart('a', alone)],
  ])('is not stopped by a member without a quorum once it %s', async (_, establish) => {
    await using world = await grow('b')
    await world.start('a', alone)
    await establish(world)
    await expectToKeepServing(world)
  })

  test.each([false, true])(
    'is not stopped once it has had another voter (removed: %s)',
    async (isRemoved) => {
      await using world = await grow('b', 'c')
      world.loses = ({ from, to }: Message) => 'bc'.includes(from) !== 'bc'.includes(to)
      await world.start('a', alone)
      await add(world, 'a', 'd')
      if (isRemoved)
        watchOutcome(world.at('a').node.changeMembership([{ type: 'remove', id: 'd' }]))
      await world.tick(5)
      await expectToKeepServing(world)
    },
  )

  test('is not stopped once it has been recovered', async () => {
    await using world = await grow('b', 'c')
    await (await world.start('a', alone)).node.close()
    await recoverCluster(world.at('a').storage, { id: 'a', members: [peer('a')] })
    await world.restart('a', alone)
    await expectToKeepServing(world)
  })

  test.each([1, 1_000_004])(
    'stops in term %i if its cluster has begun with a snapshot',
    async (term) => {
      await using world = await grow('b', 'c')
      const disk = new Disk()
      const position = { term: 1, index: 1 }
      disk.append({
        reset: position,
        entries: [],
        hardState: { term, votedFor: null, commitIndex: 1 },
      })
      disk.snapshot = { meta: { position, ...alone, membershipIndex: 0 }, bytes: text('[]') }
      await world.start('a', {}, disk)
      world.heal()
      await world.tick(40)
      expect(await world.at('a').node.stopped).toMatchObject(FOUNDED_AGAIN)
    },
  )

  test('is not stopped if it was restored from a backup', async () => {
    await using world = await grow('b', 'c')
    await world.tick(40)
    const [backup] = await Promise.all([collect(world.at('b').node.backup()), world.tick(3)])
    const disk = new Disk()
    await restoreNode(new TestStorage(disk), streamOf(backup), peer('a'))
    await world.start('a', alone, disk)
    await expectToKeepServing(world)
  })
})
