/** Tests which replicas a single host keeps loaded. */
import { describe, expect, test } from 'vitest'
import { pass, until, virtualTime } from '../shared-transport/network.ts'
import { text } from '../support/messages.ts'
import { Hosts, startRoom } from './hosts.ts'
import { fail, FAILURE, startAlone } from './single-host.ts'

describe('a replica', () => {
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

  test('is reported as starting only if its load is slow', async () => {
    let delayMs = 0
    const { host } = await startAlone({
      unloadAfterMs: 1_000,
      start: (...args) => pass(delayMs).then(() => startRoom(...args)),
    })
    await until(() => host.status().unloaded === 1)
    await pass(3_000)
    delayMs = 10_000
    const getting = host.get('room')
    const startingAfter = (ms: number) => pass(ms).then(() => host.status().starting)
    expect([await startingAfter(100), await startingAfter(9_000)]).toEqual([0, 1])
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

describe('a host that has reached maxLoadedGroups', () => {
  /** Creates the groups x, y and z, in this order. `loaded` lists those that are running. */
  async function startFull(maxLoadedGroups: number) {
    const names = new Set<string>()
    const hosts = await Hosts.start('a', {
      maxLoadedGroups,
      async start(options, name) {
        const room = await startRoom(options, name)
        names.add(name)
        return { ...room, close: () => room.node.close().finally(() => names.delete(name)) }
      },
    })
    const host = hosts.at('a')
    for (const name of 'xyz') {
      await host.create(name, ['a'])
      await pass(5_000)
    }
    return { host, loaded: () => [...names].toSorted().join('') }
  }

  test('unloads only the least recently used replica', async () => {
    const { host, loaded } = await startFull(2)
    expect(loaded()).toBe('yz')
    await host.get('y')
    await pass(5_000)
    await host.get('x')
    expect(loaded()).toBe('xy')
  })

  test('returns a loaded group immediately, and the others in the order of their calls', async () => {
    const { host } = await startFull(1)
    const held = (await host.hold('z'))!
    const served: string[] = []
    const calls = Array.from('yxz', (name) => host.get(name).then(() => served.push(name)))
    await pass(2_000)
    expect([served, host.status().waitingCalls]).toEqual([['z'], 2])
    held.release()
    await Promise.all(calls)
    expect(served).toEqual(['z', 'y', 'x'])
  })

  test('gives the application time to use a group while another call is waiting', async () => {
    const { host, loaded } = await startFull(1)
    await host.get('z')
    const waiting = host.get('x')
    await pass(200)
    expect(loaded()).toBe('z')
    await waiting
    expect(loaded()).toBe('x')
  })

  test('loads nothing for a waiting call whose signal has aborted', async () => {
    const { host, loaded } = await startFull(1)
    const held = (await host.hold('z'))!
    const cancel = new AbortController()
    const waiting = host.get('x', { signal: cancel.signal })
    await until(() => host.status().waitingCalls === 1)
    cancel.abort(FAILURE)
    await expect(waiting).rejects.toBe(FAILURE)
    held.release()
    await pass(5_000)
    expect([loaded(), host.status().waitingCalls]).toEqual(['z', 0])
  })
})
