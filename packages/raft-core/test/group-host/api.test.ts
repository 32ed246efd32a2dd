/** Tests the arguments, errors and life cycle of a single host. */
import { describe, expect, test } from 'vitest'
import { stream } from '../../src/conformance/applying.ts'
import { collect } from '../../src/conformance/check.ts'
import { StorageError } from '../../src/contracts/storage-error.ts'
import { effectError } from '../../src/group-host/effects.ts'
import { type GroupOptions, startGroupHost } from '../../src/group-host/index.ts'
import { leaderPriorityOf } from '../../src/group-host/leader-priority.ts'
import { RaftError } from '../../src/index.ts'
import { pass, until, virtualTime } from '../shared-transport/network.ts'
import { text } from '../support/messages.ts'
import { Hosts, startRoom } from './hosts.ts'
import { peersOf, running, view } from './reports.ts'
import { type Options, ScriptedPeer } from './scripted-peer.ts'

const FAILURE = new Error('too many open files')
const fail = () => Promise.reject(FAILURE)

/** Starts the host `a` with the group `room`. */
async function startAlone(options: Options = {}) {
  const hosts = new Hosts(['a'])
  const disk = hosts.directory('a').open()
  const host = await hosts.start('a', { disk, ...options })
  const room = await host.create('room', ['a'])
  await room.node.propose(text('first'))
  const restart = (changed?: Options) => host.close().then(() => hosts.start('a', changed))
  return { hosts, host, room, disk, restart }
}

const delaysIn = (warnings: readonly string[]) =>
  warnings.map((each) => Number(/retries in (\d+) ms/.exec(each)?.[1]))

describe('startGroupHost', () => {
  test.each<[object, string]>([
    [{ transport: {} }, 'transport.start must be a function'],
    [{ start: undefined }, 'start must be a function'],
    [{ deleteState: 1 }, 'deleteState must be a function'],
    [{ allowRollback: 'false' }, 'allowRollback must be a boolean'],
    [{ disk: {} }, 'disk must be the result of sharedLevelStorage'],
    [{ peers: peersOf('b') }, 'peers does not list the process "a"'],
    [{ peers: peersOf('aa') }, 'each process only once'],
    [{ peers: peersOf(['a', 'b~1']) }, 'does not end with ~'],
    [{ peers: peersOf(['a', 'é'.repeat(121)]) }, 'at most 240 bytes'],
  ])('rejects invalid options (%#)', async (options, message) => {
    await expect(new Hosts(['a']).start('a', options)).rejects.toThrow(message)
  })

  test('needs options, accepts the longest id, and warns of an unknown option', async () => {
    await expect(startGroupHost(undefined as never)).rejects.toThrow('options must be an object')
    const hosts = await Hosts.start('a', {
      peers: peersOf(['a', 'b'.repeat(240)]),
      unloadAfter: 1,
    } as Options)
    expect(hosts.warnings).toEqual([expect.stringContaining('did you mean unloadAfterMs')])
  })

  test('closes a transport that fails to start', async () => {
    const hosts = new Hosts(['a'])
    const transport = hosts.network.transport('a')
    const start: typeof transport.start = (handlers) => transport.start(handlers).then(fail)
    await expect(hosts.start('a', { transport: { ...transport, start } })).rejects.toBe(FAILURE)
    expect(hosts.network.handlers.size).toBe(0)
  })

  test('rejects the directory of another process that has had no host', async () => {
    const { hosts, host } = await startAlone()
    await host.create('deleted', ['a'])
    await host.delete('deleted')
    await host.close()
    const directory = hosts.directory('a')
    const room = directory.groups.get('room')!
    directory.groups.delete('room')
    directory.groups.set('room', room)
    directory.record = null
    const options = { disk: directory.open(), peers: peersOf('ab') }
    await expect(hosts.start('b', options)).rejects.toThrow(
      'belongs to the process "a", not to "b"',
    )
  })

  test('starts in a directory without a host record although a group is unreadable', async () => {
    const { hosts, host } = await startAlone()
    await host.close()
    hosts.directory('a').record = null
    hosts.directory('a').groups.get('room')!.disk!.load = () => {
      throw FAILURE
    }
    expect((await hosts.start('a')).list()).toEqual(['room'])
  })

  test('deletes the data of an interrupted restore', async () => {
    const { hosts, host } = await startAlone()
    const backup = await collect(host.backup('room'))
    let crashed = hosts.directory('a')
    async function* chunks() {
      yield backup
      crashed = crashed.copy()
    }
    await host.restore('copy', chunks())
    await host.close()
    hosts.directories.set('a', crashed)
    expect(hosts.storing('copy')).toBe('a')
    const restarted = await hosts.start('a')
    expect([restarted.list(), restarted.status().groups, await restarted.get('copy')]).toEqual([
      ['room'],
      1,
      undefined,
    ])
    await until(() => hosts.storing('copy') === '')
  })

  test('starts the groups first for which this process is the preferred leader', async () => {
    const names = Array.from('uvwxyz')
    const hosts = await Hosts.start('a')
    for (const name of names) await hosts.at('a').create(name, ['a'])
    await hosts.stop('a')
    const started: string[] = []
    await hosts.start('a', {
      start: (options, name) => (started.push(name), startRoom(options, name)),
    })
    await until(() => started.length === names.length)
    expect(started).toEqual(
      names.toSorted((x, y) => leaderPriorityOf(y, 'a') - leaderPriorityOf(x, 'a')),
    )
  })
})

describe('a call', () => {
  test('with invalid arguments has no effect', async () => {
    const { hosts, host } = await startAlone()
    const calls: [() => Promise<unknown>, string][] = [
      [() => host.create('new', []), 'at least one process'],
      [() => host.create('new', ['a', 'a']), 'each only once'],
      [() => host.create('new', ['b']), 'including this one'],
      [() => host.create('new', ['a', 'b']), 'does not list the process "b"'],
      [() => host.create('new', 'a' as never), 'members must be an array'],
      [() => host.move('room', null as never), 'move must be an object'],
      [() => host.move('room', { members: ['a'], to: 'b' }), 'members excludes from and to'],
      [() => host.delete('room', { identity: '' }), 'must not be empty'],
      [() => host.delete('room', { identiy: 'g' } as never), 'did you mean identity'],
      [() => host.get('room', { signal: 1 } as never), 'signal must be'],
      [() => host.restore('new', [] as never), 'must be an async iterable'],
      [() => host.restore('new', stream([]), { firstCommands: [] } as never), 'must be a function'],
      [() => host.recover('room', { openState: {} } as never), 'must be a function'],
      [() => collect(host.backup('')), 'name'],
      [() => collect(host.backup('room', { signal: 1 } as never)), 'signal must be'],
      [() => collect(host.backup('new')), 'group "new": this process has no replica'],
    ]
    for (const [call, message] of calls) await expect(call()).rejects.toThrow(message)
    expect([host.list(), await hosts.read('a', 'room')]).toEqual([['room'], ['first']])
  })

  test('rejects with the reason of its signal, and with STOPPED after the host has closed', async () => {
    const { hosts, host } = await startAlone()
    const reason = new RaftError('UNAVAILABLE', 'cancelled')
    await expect(host.get('room', { signal: AbortSignal.abort(reason) })).rejects.toBe(reason)
    await host.close()
    host.setPeers(peersOf('ab'))
    await expect(host.get('room')).rejects.toMatchObject({
      code: 'STOPPED',
      message: 'group "room": the group host was closed',
      cause: { code: 'STOPPED' },
    })
    expect([await host.stopped, hosts.warnings]).toEqual([null, []])
  })

  test('passes on a storage error that rules out a write', async () => {
    const { host, disk } = await startAlone()
    const error = new StorageError('CORRUPT', 'a bad checksum', { location: 'a' })
    disk.catalog!.createGroup = () => Promise.reject(error)
    await expect(host.create('new', ['a'])).rejects.toBe(error)
  })

  test('that has taken effect fails only with OUTCOME_UNKNOWN or STOPPED', () => {
    const stopped = new RaftError('STOPPED', 'closed')
    expect(effectError('it was restored', stopped)).toBe(stopped)
    for (const cause of [new RaftError('UNAVAILABLE', 'why'), 'why'])
      expect(effectError('it was restored', cause)).toMatchObject({
        code: 'OUTCOME_UNKNOWN',
        message: 'it was restored, but the call then failed: why',
        cause,
      })
  })

  test('to setPeers changes the address of later groups, or keeps it if it is not listed', async () => {
    const { host } = await startAlone()
    host.setPeers([...peersOf('b'), { id: 'a', address: 'moved' }])
    host.setPeers([])
    const { node } = await host.create('new', ['a'])
    expect(node.status().membership.peers).toEqual([{ id: 'a', address: 'moved' }])
  })

  test('never creates the storage of a group implicitly', async () => {
    const { hosts, host, restart } = await startAlone()
    const backup = await collect(host.backup('room'))
    const disk = hosts.directory('a').open()
    const seen = new Set<boolean>()
    const group: typeof disk.group = (name, how) => (
      seen.add(how.createIfMissing),
      disk.group(name, how)
    )
    await host.close()
    hosts.directory('a').record = null
    const restarted = await restart({ disk: { ...disk, group } })
    await restarted.restore('copy', stream([backup]))
    await restarted.delete('room')
    expect([...seen]).toEqual([false])
  })
})

describe('a host', () => {
  test('resolves stopped with an error that occurs while it closes', async () => {
    const hosts = new Hosts(['a'])
    const transport = { ...hosts.network.transport('a'), [Symbol.asyncDispose]: fail }
    const host = await hosts.start('a', { transport })
    await host.close()
    expect(await host.stopped).toBe(FAILURE)
  })

  test('does not write while it is idle, and stops if a failure reveals a broken directory', async () => {
    const { hosts, host, room, disk } = await startAlone()
    await pass(1_500)
    Object.assign(disk.catalog!, { saveProcess: fail, saveGroup: fail })
    await expect(host.delete('other', { identity: '' })).rejects.toThrow(TypeError)
    await pass(2_000)
    expect(hosts.warnings).toEqual([])
    room.machine.failure = new Error('cannot apply')
    await Promise.allSettled([room.node.propose(text('second'))])
    expect(await Promise.race([host.stopped, pass(2_000)])).toBe(FAILURE)
    expect(hosts.warnings.at(-1)).toBe('the group host has stopped: too many open files')
    await expect(host.get('room')).rejects.toMatchObject({ cause: { cause: FAILURE } })
  })

  test('warns of a failed background write, and stops if the directory is broken', async () => {
    const { hosts, host, disk } = await startAlone()
    await pass(1_500)
    await host.create('new', ['a'])
    Object.assign(disk.catalog!, { saveProcess: fail, saveGroup: fail })
    expect(await Promise.race([host.stopped, pass(3_000)])).toBe(FAILURE)
    expect(hosts.warnings[0]).toMatch(/^group "new": a background task failed/)
  })

  test('closes its active groups first, so that they can transfer their leadership', async () => {
    const steps: string[] = []
    const { hosts, host } = await startAlone({
      async start(options, name) {
        const room = await startRoom(options, name)
        const close = async () => {
          steps.push(`closing ${name}`)
          await pass(100).then(() => room.node.close())
          steps.push(`closed ${name}`)
        }
        return { ...room, close }
      },
    })
    await until(() => host.status().paused === 1)
    await host.create('active', ['a'])
    await hosts.write('a', 'active', 'first')
    await host.close()
    expect(steps).toEqual(['closing active', 'closed active', 'closing room', 'closed room'])
  })

  test('stores the cluster id of a group without writes, and then leaves the record alone', async () => {
    const hosts = await Hosts.start('a')
    const directory = hosts.directory('a')
    const stored = () => directory.groups.get('room')!
    await hosts.at('a').create('room', ['a'])
    await pass(1_100)
    const saved = stored()
    expect(JSON.parse(saved.record!)).toMatchObject({ identity: { cluster: expect.any(Number) } })
    expect(saved.record).not.toContain('founders')
    await hosts.stop('a')
    await hosts.start('a')
    await hosts.write('a', 'room', 'first')
    await pass(2_100)
    expect(stored()).toBe(saved)
  })

  test('counts its groups, and reports a rollback only if there is one', async () => {
    const { host } = await startAlone()
    await host.create('deleted', ['a'])
    await host.delete('deleted')
    await until(() => host.status().paused === 1)
    expect(host.status()).toEqual({
      groups: 1,
      starting: 0,
      leading: 1,
      paused: 1,
      degraded: 0,
      unloaded: 0,
      waitingCalls: 0,
      leaderless: [],
      failed: [],
      peers: [],
      queuedBytes: { proposals: 0, sending: 0, writing: 0 },
    })
  })

  test('begins no change after it has begun to close', async () => {
    const { hosts, host, room } = await startAlone({ deleteState: () => pass(1_000) })
    const deleting = Promise.allSettled([host.delete('room')])
    await room.node.stopped
    await pass(100)
    const b = new ScriptedPeer(hosts, 'b')
    await b.started
    host.setPeers(peersOf('ab'))
    const inviting = b.tell(running(view('a~1 b')))
    await pass(100)
    await Promise.all([host.close(), deleting, inviting])
    expect(hosts.storing('room')).toBe('')
  })

  test('closes all of many groups before it resolves', async () => {
    let closed = 0
    const hosts = await Hosts.start('a', {
      async start(options, name) {
        const room = await startRoom(options, name)
        return { ...room, close: () => room.node.close().then(() => void closed++) }
      },
    })
    for (let name = 0; name < 101; name++) await hosts.at('a').create(`${name}`, ['a'])
    await until(() => hosts.at('a').status().paused === 101)
    await hosts.stop('a')
    expect([closed, hosts.warnings]).toEqual([101, []])
  })
})

describe('a replica', () => {
  test.each<[string, Options['start']]>([
    ['an object that has a node', async () => ({}) as never],
    ['start must pass its options', async () => ({ node: { close: async () => {} } }) as never],
  ])('fails with the advice "%s"', async (advice, start) => {
    const host = await (await startAlone()).restart({ start: start! })
    await expect(host.get('room')).rejects.toMatchObject({
      code: 'UNAVAILABLE',
      cause: { name: 'TypeError', message: expect.stringContaining(advice) },
    })
    expect(host.status()).toMatchObject({ groups: 1, starting: 0, leading: 0, paused: 0 })
  })

  test('names its group once in each warning, and warns of a failure while it closes', async () => {
    let given!: GroupOptions
    const { hosts, host } = await startAlone({
      async start(options, name) {
        const room = await startRoom((given = options), name)
        return { ...room, close: () => room.node.close().then(fail) }
      },
    })
    for (const message of ['slow', 'group "room": slow']) given.onWarning!(message)
    await host.close()
    expect(hosts.warnings).toEqual([
      'group "room": slow',
      'group "room": slow',
      'group "room": it failed while it was stopping (Error: too many open files)',
    ])
  })

  test('whose start has failed has an aborted signal', async () => {
    let signal: AbortSignal | undefined
    const host = await (
      await startAlone()
    ).restart({ start: (options) => (({ signal } = options), fail()) })
    await expect(host.get('room')).rejects.toThrow(FAILURE.message)
    await pass(1)
    expect(signal?.aborted).toBe(true)
  })

  test('has its storage open only once at a time, and closes it', async () => {
    const { hosts, restart } = await startAlone()
    const disk = hosts.directory('a').open()
    const open = { now: 0, peak: 0 }
    const group: typeof disk.group = (...args) => {
      open.peak = Math.max(open.peak, ++open.now)
      let isOpen = true
      const dispose = async () => void ((open.now -= Number(isOpen)), (isOpen = false))
      return Object.assign(disk.group(...args), { [Symbol.asyncDispose]: dispose })
    }
    const host = await restart({ disk: { ...disk, group } })
    await hosts.read('a', 'room')
    await host.recover('room', { firstCommands: async () => [] })
    await host.delete('room')
    expect(open).toEqual({ now: 0, peak: 1 })
  })

  test('is restarted without a warning if the application closes its node', async () => {
    const { hosts, host, room } = await startAlone()
    await room.node.close()
    await until(() => host.status().leading === 1)
    expect([await hosts.read('a', 'room'), hosts.warnings]).toEqual([['first'], []])
  })

  test('is retried at least once a minute, and promptly again after a long run', async () => {
    let failures = 8
    const { hosts, restart } = await startAlone()
    const host = await restart({
      start: (...args) => (failures-- > 0 ? fail() : startRoom(...args)),
    })
    const crash = async () => {
      const { node, machine } = (await host.get('room'))!
      await node.read()
      machine.failure = new Error('cannot apply')
      await Promise.allSettled([node.propose(text('second')), node.stopped])
      await pass(10)
    }
    await pass(184_000)
    await pass(61_000)
    await crash()
    await pass(1_500)
    await crash()
    expect(delaysIn(hosts.warnings).map((ms) => ms / 1_000)).toEqual([
      1, 2, 4, 8, 16, 32, 60, 60, 1, 2,
    ])
  })

  test('is not started by requests while it waits for its retry, or after its deletion', async () => {
    let starts = 0
    const host = await (await startAlone()).restart({ start: () => (starts++, fail()) })
    for (let call = 0; call < 3; call++)
      await expect(host.get('room')).rejects.toThrow(FAILURE.message)
    await host.delete('room')
    await pass(3_000)
    expect([starts, host.status().failed]).toEqual([1, []])
  })

  test('that is deleted while it starts is closed, and get then finds no group', async () => {
    const { hosts, restart } = await startAlone()
    await pass(1_100)
    const host = await restart({ start: (...args) => pass(500).then(() => startRoom(...args)) })
    const getting = host.get('room')
    await pass(100)
    await host.delete('room')
    expect([await getting, hosts.warnings, hosts.storing('room')]).toEqual([undefined, [], ''])
  })

  test('has its state deleted only once', async () => {
    const deleted: string[] = []
    const { host } = await startAlone({ deleteState: (name) => deleted.push(name) })
    await host.delete('room')
    await host.create('room', ['a'])
    expect(deleted).toEqual(['room'])
  })

  test('fails if its storage cannot be closed', async () => {
    const { host, disk } = await startAlone()
    const { group } = disk
    disk.group = (...args) => Object.assign(group(...args), { [Symbol.asyncDispose]: fail })
    await (await host.create('new', ['a'])).node.close()
    await pass(1)
    expect(host.status().failed).toMatchObject([{ name: 'new', error: { cause: FAILURE } }])
  })

  test('stays loaded while a layer above its node, such as a store, is in use', async () => {
    let isInUse = true
    const { host } = await startAlone({
      unloadAfterMs: 1_000,
      start(options, name) {
        options.transport.raftGroup?.unloading?.users.push(
          () => false,
          () => isInUse,
        )
        return startRoom(options, name)
      },
    })
    await pass(10_000)
    expect(host.status()).toMatchObject({ paused: 1, unloaded: 0 })
    isInUse = false
    await until(() => host.status().unloaded === 1)
  })

  test('stays loaded if isInUse throws', async () => {
    const isInUse = () => {
      throw FAILURE
    }
    const { hosts, host } = await startAlone({
      unloadAfterMs: 1_000,
      start: async (...args) => ({ ...(await startRoom(...args)), isInUse }),
    })
    await until(() => hosts.warnings.length > 0)
    expect([hosts.warnings[0], host.status().unloaded]).toEqual([
      expect.stringContaining('isInUse failed'),
      0,
    ])
  })

  test('stays loaded while a command is not applied', async () => {
    const { host, room } = await startAlone({ unloadAfterMs: 1_000 })
    room.machine.isAsync = room.machine.applies.isShut = true
    const proposing = Promise.allSettled([room.node.propose(text('second'))])
    await pass(15_000)
    const { unloaded } = host.status()
    room.machine.applies.open()
    await proposing
    expect(unloaded).toBe(0)
  })

  test('is not loaded unless its record says so, and a load is then safe to retry', async () => {
    const { hosts, host, disk } = await startAlone({ unloadAfterMs: 1_000 })
    await until(() => host.status().unloaded === 1)
    const { saveGroup } = disk.catalog!
    disk.catalog!.saveGroup = fail
    await expect(host.get('room')).rejects.toMatchObject({ code: 'UNAVAILABLE', cause: FAILURE })
    expect(hosts.warnings).toEqual([expect.stringContaining('could not be loaded')])
    expect(host.status()).toMatchObject({ groups: 1, unloaded: 1, starting: 0 })
    disk.catalog!.saveGroup = saveGroup
    expect([await hosts.read('a', 'room'), host.status().unloaded]).toEqual([['first'], 0])
  })

  test('is reported as starting only if its load takes more than two seconds', async () => {
    let delayMs = 0
    const { host } = await startAlone({
      unloadAfterMs: 1_000,
      start: (...args) => pass(delayMs).then(() => startRoom(...args)),
    })
    await until(() => host.status().unloaded === 1)
    await pass(3_000)
    delayMs = 2_500
    const getting = host.get('room')
    const startingAfter = (ms: number) => pass(ms).then(() => host.status().starting)
    expect([await startingAfter(1_900), await startingAfter(200)]).toEqual([0, 1])
    await getting
  })

  test('stays loaded while it is requested, and until its last holder releases it', async () => {
    const { host, room } = await startAlone({ unloadAfterMs: 2_000 })
    while (virtualTime().now() < 10_000)
      expect(await pass(1_500).then(() => host.get('room'))).toBe(room)
    const [first, second] = [await host.hold('room'), await host.hold('room')]
    first!.release()
    first!.release()
    await pass(4_000)
    expect(host.status().unloaded).toBe(0)
    second!.release()
    await until(() => host.status().unloaded === 1)
  })
})

test('a backup includes the latest write, and fails if its signal aborts', async () => {
  const { hosts, host } = await startAlone()
  await collect(host.backup('room'))
  await hosts.write('a', 'room', 'second')
  await host.restore('copy', host.backup('room'))
  expect(await hosts.read('a', 'copy')).toEqual(['first', 'second'])
  await expect(collect(host.backup('room', { signal: AbortSignal.abort(FAILURE) }))).rejects.toBe(
    FAILURE,
  )
})

test('a backup takes another snapshot if it finds an older one than it has requested', async () => {
  const { hosts, host, restart } = await startAlone()
  await collect(host.backup('room'))
  const stored = hosts.directory('a').groups.get('room')!.disk!
  const outdated = stored.snapshot
  const restarted = await restart({
    async start(options, name) {
      const room = await startRoom(options, name)
      const take = room.node.snapshot.bind(room.node)
      let calls = 0
      const snapshot: typeof take = async (how) =>
        calls++ > 0
          ? take(how)
          : ({ position: { term: 9, index: outdated!.meta.position.index + 1 } } as never)
      return { ...room, node: Object.assign(room.node, { snapshot }) }
    },
  })
  await hosts.write('a', 'room', 'second')
  await restarted.restore('copy', restarted.backup('room'))
  expect(await hosts.read('a', 'copy')).toEqual(['first', 'second'])
})

test('recover is rejected on the leader and on a follower of a healthy group', async () => {
  const hosts = await Hosts.startWithRoom('ab', ['a', 'b'], 200)
  const leader = (await hosts.at('a').describe('room'))!.leader!
  await expect(hosts.at(leader).recover('room')).rejects.toThrow('it has a leader on this process')
  await expect(hosts.at(leader === 'a' ? 'b' : 'a').recover('room')).rejects.toThrow(
    `it has the leader ${leader}`,
  )
})
