import { describe, expect, test } from 'vitest'
import type { Peer, Transport } from '../../src/index.ts'
import { pass, until, virtualTime } from '../shared-transport/network.ts'
import { type Directory, Hosts } from './hosts.ts'

const startWithRoom = () => Hosts.startWithRoom('abc', ['a', 'b', 'c'], 3_000)

async function restore(hosts: Hosts, id: string, copy: Directory, allowRollback: string | false) {
  await hosts.stop(id)
  hosts.directories.set(id, copy.copy())
  return await hosts.start(id, { allowRollback })
}

describe('after a restore of a, a copy of b that has seen its abandoned writes', () => {
  async function restoreFirst() {
    const hosts = await startWithRoom()
    const copies: Directory[] = []
    for (const id of 'ab') {
      copies.push(hosts.directory(id).copy())
      await hosts.stop('a')
      await hosts.start('a')
      await hosts.write('c', 'room', id)
      await pass(3_000)
    }
    await restore(hosts, 'a', copies[0]!, 'first')
    await pass(8_000)
    await hosts.stop('a')
    await hosts.start('a')
    return { hosts, copy: copies[1]! }
  }

  test('is rebuilt, and does not stop a', async () => {
    const { hosts, copy } = await restoreFirst()
    await restore(hosts, 'b', copy, 'second')
    await pass(10_000)
    for (const id of 'ab') expect(await hosts.read(id, 'room')).toEqual(['first', 'a', 'b'])
  })

  test('stops only itself if it lacks allowRollback', async () => {
    const { hosts, copy } = await restoreFirst()
    hosts.network.loses = ({ to }) => to === 'b'
    const b = await restore(hosts, 'b', copy, false)
    await pass(3_000)
    hosts.network.heal()
    expect(await b.stopped).toMatchObject({ code: 'WRONG_STORAGE', reason: 'lost-log' })
    expect(await hosts.read('a', 'room')).toEqual(['first', 'a', 'b'])
    expect(hosts.warnings.filter((text) => text.includes('from "b" are dropped'))).toHaveLength(1)
  })

  test('is reported again if it returns after a has accepted b', async () => {
    const { hosts, copy } = await restoreFirst()
    const { network, warnings } = hosts
    await hosts.stop('b')
    network.loses = ({ to }) => to === 'b'
    await restore(hosts, 'b', copy, false)
    await pass(1_000)
    const stale = network.sent.findLast(({ from, to }) => from === 'b' && to === 'a')!
    await hosts.stop('b')
    network.heal()
    await restore(hosts, 'b', copy, 'second')
    await pass(3_000)
    network.handlers.get('a')!.onMessage(stale)
    expect(warnings.filter((text) => text.includes('from "b" are dropped'))).toHaveLength(2)
  })
})

test('a restored host still detects its next rollback, from peers that have restarted', async () => {
  const hosts = await startWithRoom()
  for (const label of ['first', false] as const) {
    const copy = hosts.directory('a').copy()
    await hosts.write('a', 'room', 'lost')
    await pass(2_000)
    await hosts.stop('abc')
    for (const id of 'bc') await hosts.start(id)
    await restore(hosts, 'a', copy, label)
    await pass(10_000)
  }
  await expect(hosts.at('a').get('room')).rejects.toThrow('is an old copy')
})

test.each(['a', 'abc'])(
  'get never reports a group as missing during a rebuild of %s',
  async (ids) => {
    const hosts = await startWithRoom()
    await hosts.stop(ids)
    hosts.network.delayMs = 20
    for (const id of ids) await hosts.start(id, { allowRollback: 'restore' })
    const gets: Promise<string>[] = []
    for (let ms = 0; ms < 6_000; ms += 20) {
      for (const id of ids)
        gets.push(
          hosts
            .at(id)
            .get('room')
            .then(
              (room) => typeof room,
              ({ code }) => code,
            ),
        )
      await pass(20)
    }
    expect(new Set(await Promise.all(gets))).toEqual(new Set(['UNAVAILABLE', 'object']))
  },
)

test('get reports a group as missing if its replica was removed after the copy', async () => {
  const hosts = await startWithRoom()
  const copy = hosts.directory('a').copy()
  await hosts.at('b').move('room', { from: 'a' })
  const a = await restore(hosts, 'a', copy, 'restore')
  await pass(5_000)
  expect(await a.get('room')).toBeUndefined()
})

test.each(['before', 'after'])(
  'get needs no other process to report a group as missing that was moved away %s a rebuild',
  async (when) => {
    const hosts = await startWithRoom()
    const copy = hosts.directory('a').copy()
    const move = () => hosts.at('b').move('room', { from: 'a' })
    if (when === 'before') await move()
    const a = await restore(hosts, 'a', copy, 'restore')
    await pass(5_000)
    await (when === 'before' ? a.get('room') : move())
    await until(() => a.list().length === 0)
    await hosts.stop('c')
    expect(await a.get('room')).toBeUndefined()
  },
)

test('a rebuild does not add back a replica that was removed while it caught up', async () => {
  const hosts = await startWithRoom()
  await hosts.stop('abc')
  for (const id of 'ab') await hosts.start(id, { allowRollback: 'restore' })
  await hosts.start('c', { allowRollback: 'restore', start: () => Promise.reject(new Error('no')) })
  await until(() => hosts.at('c').status().failed.length > 0)
  await hosts.at('a').move('room', { from: 'c' })
  await pass(15_000)
  expect((await hosts.at('a').describe('room'))?.learners).not.toContain('c')
})

test('a group without a quorum stays leaderless while it is loaded', async () => {
  const hosts = await Hosts.start('abc', { unloadAfterMs: 1_000 })
  const a = hosts.at('a')
  await a.create('room', ['a', 'b', 'c'])
  await until(() => a.status().unloaded === 1)
  await hosts.stop('bc')
  await pass(5_000)
  await a.get('room')
  expect(a.status().leaderless).toEqual(['room'])
})

describe('hosts at new addresses', () => {
  const peersOf = (ids: string, moved: string) =>
    Array.from(ids, (id) => ({ id, address: moved.includes(id) ? `new-${id}` : id }))

  /** Delivers only to the right addresses. */
  function transportOf({ network }: Hosts, id: string, moved: string): Transport {
    const inner = network.transport(id)
    let known: readonly Peer[] = []
    return {
      ...inner,
      setPeers(peers) {
        known = peers
      },
      send(message) {
        const { address } = peersOf(message.to, moved)[0]!
        if (known.some((peer) => peer.address === address)) inner.send(message)
        else virtualTime().schedule(() => network.handlers.get(id)?.onUnreachable(message.to))
      },
    }
  }

  /** Starts a at a new address, while another process with its id runs at each address in `original`. */
  function startCopy(hosts: Hosts, original: string, allowRollback: string | false = false) {
    const isRunningAt = async (address: string) => original.split(',').includes(address)
    const transport = { ...hosts.network.transport('a'), isRunningAt }
    return hosts.start('a', { peers: peersOf('abc', 'abc'), transport, allowRollback })
  }

  test.each([true, false])(
    'do not start while the original runs (process record: %s)',
    async (hasRecord) => {
      const hosts = await startWithRoom()
      await hosts.stop('a')
      if (!hasRecord) hosts.directory('a').record = null
      await expect(startCopy(hosts, 'a')).rejects.toMatchObject({
        code: 'WRONG_STORAGE',
        reason: 'copy',
        runningAt: 'a',
      })
      await expect(startCopy(hosts, 'nowhere')).rejects.toHaveProperty('reason', 'copy')
      await expect(startCopy(hosts, 'nowhere')).rejects.toThrow(/is a copy.*Leave that process/)
    },
  )

  test('need a label that is newer than their rejection', async () => {
    const hosts = await startWithRoom()
    await hosts.stop('a')
    for (const original of ['a', 'nowhere'])
      await expect(startCopy(hosts, original, 'first')).rejects.toThrow('is a copy')
    await hosts.start('a', { allowRollback: 'second' })
    await pass(10_000)
    expect(await hosts.read('a', 'room')).toEqual(['first'])
  })

  test('store no rejection while a predecessor runs at their own address', async () => {
    const hosts = await startWithRoom()
    await hosts.stop('abc')
    await startCopy(hosts, 'nowhere')
    await hosts.stop('a')
    const { record, writes } = hosts.directory('a')
    await expect(startCopy(hosts, 'a,new-a')).rejects.toThrow('already running at "new-a"')
    expect(hosts.directory('a')).toMatchObject({ record, writes })
  })

  test('look for the original at their latest address, and at the one in their groups', async () => {
    const hosts = await startWithRoom()
    await hosts.stop('abc')
    await startCopy(hosts, 'nowhere')
    await hosts.stop('a')
    await expect(startCopy(hosts, 'new-a')).rejects.toThrow('already running at "new-a"')
    await expect(startCopy(hosts, 'a')).rejects.toMatchObject({ runningAt: 'a' })
  })

  /** Leaves a stopped after a run at its new address. Its unloaded group has the former address. */
  async function moveUnloaded() {
    const hosts = await Hosts.start('abc', { unloadAfterMs: 1_000 })
    await hosts.at('a').create('room', ['a', 'b', 'c'])
    await until(() => hosts.at('a').status().unloaded === 1)
    await hosts.stop('abc')
    await startCopy(hosts, 'nowhere')
    await hosts.stop('a')
    return hosts
  }

  test('store the rejection even if they have once started while the original was down', async () => {
    const hosts = await startWithRoom()
    await hosts.stop('abc')
    await startCopy(hosts, 'nowhere')
    await hosts.stop('a')
    for (const original of ['a', 'nowhere'])
      await expect(startCopy(hosts, original)).rejects.toMatchObject({ reason: 'copy' })
  })

  test('store no rejection because of the former address in a group without a quorum', async () => {
    const hosts = await Hosts.start('abc', { unloadAfterMs: 1_000 })
    // Only the first groups are searched, and the unloaded ones must not crowd out the others.
    for (let count = 0; count < 16; count++)
      await hosts.at('a').create(`aa${count}`, ['a', 'b', 'c'])
    await until(() => hosts.at('a').status().unloaded === 16)
    await pass(2_000)
    await hosts.at('a').create('archive', ['a', 'c'])
    await hosts.at('a').create('room', ['a', 'b', 'c'])
    await pass(300)
    await hosts.stop('abc')
    const moved = { peers: peersOf('abc', 'abc'), unloadAfterMs: 600_000 }
    for (const id of 'ab') await hosts.start(id, moved)
    await hosts.write('a', 'room', 'moved')
    await pass(5_000)
    await hosts.stop('a')
    await expect(startCopy(hosts, 'a')).rejects.toMatchObject({ reason: 'already-running' })
    await expect(startCopy(hosts, 'nowhere')).resolves.toBeDefined()
  })

  test('store no rejection because of the former address in an unloaded group', async () => {
    const hosts = await moveUnloaded()
    await expect(startCopy(hosts, 'a')).rejects.toMatchObject({ reason: 'already-running' })
    await expect(startCopy(hosts, 'nowhere')).resolves.toBeDefined()
  })

  test('wait for a slow lookup only if their address has changed', async () => {
    const hosts = await startWithRoom()
    const calls: unknown[] = []
    const isRunningAt = async (...call: unknown[]) => (calls.push(call), false)
    for (const moved of ['', 'abc']) {
      await hosts.stop('a')
      const transport = { ...hosts.network.transport('a'), isRunningAt }
      await hosts.start('a', { peers: peersOf('abc', moved), transport })
    }
    expect(calls).toEqual([
      ['a', { isBestEffort: true }],
      ['a', { isBestEffort: false }],
    ])
  })

  test('do not wait for a slow lookup of the former address in an unloaded group', async () => {
    const hosts = await moveUnloaded()
    const calls: unknown[] = []
    const isRunningAt = async (...call: unknown[]) => (calls.push(call), false)
    const transport = { ...hosts.network.transport('a'), isRunningAt }
    await hosts.start('a', { peers: peersOf('abc', 'abc'), transport })
    expect(calls).toEqual([
      ['new-a', { isBestEffort: true }],
      ['a', { isBestEffort: true }],
    ])
  })

  test('use the stored addresses of the hosts that their peers omit', async () => {
    const hosts = await startWithRoom()
    await hosts.stop('abc')
    for (const id of 'bc')
      await hosts.start(id, {
        peers: peersOf(`a${id}`, 'c'),
        transport: transportOf(hosts, id, 'c'),
      })
    await pass(10_000)
    expect(await hosts.read('c', 'room')).toEqual(['first'])
  })

  test.each(['abc', 'ab'])('are found by hosts with the outdated peers %s', async (ids) => {
    const hosts = await startWithRoom()
    for (const value of ['after the move', 'after a restart']) {
      await hosts.stop('abc')
      for (const id of 'abc') {
        const peers = id === 'c' ? peersOf('abc', 'c') : peersOf(ids, '')
        await hosts.start(id, { peers, transport: transportOf(hosts, id, 'c') })
      }
      await pass(10_000)
      await hosts.write('c', 'room', value)
    }
    expect(await hosts.read('a', 'room')).toHaveLength(3)
  })
})
