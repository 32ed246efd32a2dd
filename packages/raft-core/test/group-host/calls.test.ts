/** Tests the arguments, results and errors of the methods of a host. */
import { describe, expect, test } from 'vitest'
import { stream } from '../../src/conformance/applying.ts'
import { collect } from '../../src/conformance/check.ts'
import { StorageError } from '../../src/contracts/storage-error.ts'
import { RaftError } from '../../src/index.ts'
import { until } from '../shared-transport/network.ts'
import { Hosts } from './hosts.ts'
import { peersOf } from './reports.ts'
import { FAILURE, startAlone } from './single-host.ts'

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
      reason: 'no-effect',
      message: 'group "room": the group host was closed, so the call had no effect',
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

test('the status counts the groups, and reports a rollback only if there is one', async () => {
  const { host } = await startAlone()
  await host.create('deleted', ['a'])
  await host.delete('deleted')
  await until(() => host.status().paused === 1)
  expect(host.status().rollback).toBeUndefined()
  expect(host.status()).toMatchObject({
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

test('recover is rejected on the leader and on a follower of a healthy group', async () => {
  const hosts = await Hosts.startWithRoom('ab', ['a', 'b'], 200)
  const leader = (await hosts.at('a').describe('room'))!.leader!
  await expect(hosts.at(leader).recover('room')).rejects.toThrow('it has a leader on this process')
  await expect(hosts.at(leader === 'a' ? 'b' : 'a').recover('room')).rejects.toThrow(
    `it has the leader ${leader}`,
  )
})
