import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { pass } from '../shared-transport/network.ts'
import { Hosts } from './hosts.ts'

test('a host reports each failed group once, and at most ten in a minute', async () => {
  const hosts = await Hosts.start('a')
  async function breakGroup(name: string): Promise<void> {
    const { machine } = await hosts.at('a').create(name, ['a'])
    machine.failure = new Error('broken')
    await expect(hosts.write('a', name, 'x')).rejects.toMatchObject({ code: 'STOPPED' })
    await pass(1)
  }
  for (let count = 1; count <= 12; count++) {
    await breakGroup(`room ${count}`)
    expect(hosts.warnings).toHaveLength(Math.min(count, 10))
  }
  expect(hosts.warnings.at(-1)).toContain('similar warnings are omitted')
  await pass(60_000)
  await breakGroup('later')
  expect(hosts.warnings).toHaveLength(11)
})

test('a replica whose apply hangs warns although its group is paused', LONG, async () => {
  const hosts = await Hosts.startWithRoom('abc', ['a', 'b', 'c'], 30_000)
  const rooms = await Promise.all(['a', 'b'].map((id) => hosts.at(id).get('room')))
  const { node, machine } = rooms.find((room) => room!.node.status().role === 'follower')!
  machine.isAsync = machine.applies.isShut = true
  await hosts.write('c', 'room', 'x')
  await pass(30_000)
  const { isPaused } = node.status()
  await pass(60_000)
  machine.applies.open()
  expect(isPaused).toBe(true)
  expect(hosts.warnings).toEqual([expect.stringMatching(/^group "room".*apply method/)])
})
