/** Tests the polls and comparisons that a host makes without a request. */
import { LONG } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { pass, until } from '../shared-transport/network.ts'
import { read } from '../support/messages.ts'
import { Hosts } from './hosts.ts'
import { gone, running } from './reports.ts'
import { startMember } from './scripted-peer.ts'

describe('a replica', () => {
  test('does not poll while it has a leader', async () => {
    const { hosts, b } = await startMember('a')
    await hosts.read('a', 'room')
    b.received.length = 0
    await pass(10_000)
    expect(b.received).toEqual([])
  })

  test('without a leader polls less and less often, but still learns of its deletion', async () => {
    const { a, b, c, own } = await startMember()
    b.report = running(own)
    await pass(15_000)
    const earlyPolls = c.received.splice(0).length
    await pass(15_000)
    expect(c.received.length).toBeLessThanOrEqual(earlyPolls / 2)
    b.report = gone({ deleted: [own] })
    await until(() => a.list().length === 0)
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
})
