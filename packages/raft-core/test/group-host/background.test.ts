/** Tests the polls and comparisons that a host makes without a request. */
import { LONG } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { pass, until } from '../shared-transport/network.ts'
import { heartbeat, read } from '../support/messages.ts'
import { Hosts } from './hosts.ts'
import { gone, running, stopped, unwritten } from './reports.ts'
import { startMember, startScripted } from './scripted-peer.ts'

describe('a replica', () => {
  test('does not poll while it has a leader', async () => {
    const { hosts, b } = await startMember('a')
    await hosts.read('a', 'room')
    b.received.length = 0
    await pass(10_000)
    expect(b.received).toEqual([])
  })

  test(
    'without a leader polls less and less often, but still learns of its deletion',
    LONG,
    async () => {
      const { a, b, c, own } = await startMember()
      b.report = running(own)
      await pass(15_000)
      const earlyPolls = c.received.splice(0).length
      await pass(15_000)
      expect(c.received.length).toBeLessThanOrEqual(earlyPolls / 2)
      b.report = gone({ deleted: [own] })
      await until(() => a.list().length === 0)
    },
  )

  test('polls promptly again when it loses its next leader', LONG, async () => {
    const { hosts, b, c, own } = await startMember()
    await pass(25_000)
    // The scripted peer would respond that it does not run the group.
    hosts.network.loses = ({ to }) => to === 'b'
    for (let beat = 0; beat < 10; beat++)
      await b.send(heartbeat({ from: 'b', term: own.term + 1 })).then(() => pass(200))
    c.received.length = 0
    await pass(8_000)
    expect(c.received).not.toEqual([])
  })

  test('polls less and less often again after a report has prompted a poll', LONG, async () => {
    const { b, c } = await startScripted()
    b.report = running(unwritten())
    await b.tell(b.report)
    await c.tell(gone())
    await pass(15_000)
    const earlyPolls = c.received.splice(0).length
    await pass(15_000)
    expect(c.received.length).toBeLessThanOrEqual(earlyPolls / 2)
  })

  test(
    'polls often while a member is loading its removal, even after many earlier polls',
    LONG,
    async () => {
      const { b, c } = await startScripted()
      b.report = running(unwritten())
      await b.tell(b.report)
      const promptPoll = () => c.tell(gone()).then(() => pass(3_500))
      for (let poll = 0; poll < 51; poll++) await promptPoll()
      b.report = stopped(unwritten('b c', { replicas: ['a', 'b', 'c'] }))
      b.received.length = 0
      await promptPoll()
      await pass(3_000)
      expect(b.received.length).toBeGreaterThan(5)
    },
  )

  test('that was unloaded a few seconds ago is loaded by a heartbeat', async () => {
    const { a, b, own } = await startMember('abc', { unloadAfterMs: 1_000 })
    await until(() => a.status().unloaded === 1)
    await pass(3_000)
    expect(a.status().unloaded).toBe(1)
    await b.send(heartbeat({ from: 'b', term: own.term + 1 }))
    await pass(100)
    expect(a.status().unloaded).toBe(0)
  })
})

describe('unloaded replicas that have missed a write catch up', () => {
  /** Writes to each group while `c` is down, and waits until all groups are unloaded again. */
  async function missWrites(names: readonly string[], limits: { maxMessageBytes?: number } = {}) {
    const hosts = new Hosts(['a', 'b', 'c'])
    const start = (id: string) =>
      hosts.start(id, {
        unloadAfterMs: 1_000,
        transport: { ...hosts.network.transport(id), ...limits },
      })
    const isUnloaded = (id: string) => hosts.at(id).status().unloaded === names.length
    const lastIndex = (id: string, name: string) =>
      hosts.directory(id).groups.get(name)!.disk!.load().lastIndex
    for (const id of 'abc') await start(id)
    for (const name of names) await hosts.at('a').create(name, ['a', 'b', 'c'])
    await until(() => ['a', 'b', 'c'].every(isUnloaded))
    await hosts.stop('c')
    await Promise.all(names.map((name) => hosts.write('a', name, 'missed')))
    await until(() => ['a', 'b'].every(isUnloaded))
    const behind = () => names.filter((name) => lastIndex('c', name) < lastIndex('a', name))
    return { hosts, start, behind }
  }

  test('although their names do not fit into one message', LONG, async () => {
    const names = Array.from({ length: 20 }, (_, at) => `${at}`.padEnd(250, '-'))
    const maxMessageBytes = 4_096
    const { hosts, start, behind } = await missWrites(names, { maxMessageBytes })
    hosts.network.loses = (message) =>
      'groups' in message && message.groups.length > maxMessageBytes
    expect(behind()).toEqual(names)
    await start('c')
    await until(() => behind().length === 0)
  })

  test('although the first comparisons get no response', async () => {
    const { hosts, start, behind } = await missWrites(['room'])
    hosts.network.loses = (message) => 'groups' in message && read(message.groups).includes('room')
    await start('c')
    await pass(10_000)
    expect(behind()).toEqual(['room'])
    hosts.network.heal()
    await pass(10_000)
    expect(behind()).toEqual([])
  })

  test('and their group then stops counting as degraded', async () => {
    const { hosts, start, behind } = await missWrites(['room'])
    await start('c')
    await until(() => behind().length === 0)
    await pass(10_000)
    for (const id of 'abc')
      expect(hosts.at(id).status()).toMatchObject({ unloaded: 1, degraded: 0 })
  })
})
