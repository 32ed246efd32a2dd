import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { restoreNode, startNode } from '../../src/index.ts'
import { Network, pass, virtualTime } from '../shared-transport/network.ts'
import { bytesOf } from '../support/backups.ts'
import { Disk } from '../support/disk.ts'
import { read, text } from '../support/messages.ts'
import { ListMachine, TestStorage } from '../support/world.ts'
import { Hosts } from './hosts.ts'

test("a group's backup restores as a single node, and the reverse", async () => {
  const hosts = await Hosts.startWithRoom('ab', ['a', 'b'], 0)
  const disk = new Disk()
  await restoreNode(new TestStorage(disk), hosts.at('b').backup('room'), { id: 'n', address: 'n' })
  await using node = await startNode({
    id: 'n',
    storage: new TestStorage(disk),
    transport: new Network().transport('n'),
    stateMachine: new ListMachine(),
    environment: virtualTime(),
  })
  await node.propose(text('second'))
  await hosts.at('a').restore('copy', node.backup())
  await hosts.at('a').move('copy', { to: 'b' })
  expect(await hosts.read('b', 'copy')).toEqual(['first', 'second'])
})

/** Starts a group with one write, which is unloaded after five idle seconds. */
async function startUnloadingRoom() {
  const host = (await Hosts.start('a', { unloadAfterMs: 5_000 })).at('a')
  const node = (await host.create('room', ['a'])).node
  await node.propose(text('first'))
  return { host, node }
}

/** Reads the first chunk of a backup, and returns the rest. */
async function begin(backup: AsyncIterable<Uint8Array>): Promise<AsyncIterable<Uint8Array>> {
  const chunks = backup[Symbol.asyncIterator]()
  await chunks.next()
  return { [Symbol.asyncIterator]: () => chunks }
}

test("a group stays loaded until its node's backup has been read", async () => {
  const { host, node } = await startUnloadingRoom()
  const rest = await begin(node.backup())
  await pass(20_000)
  expect(read(await bytesOf(rest))).toContain('["first"]')
  await pass(20_000)
  expect(host.status().unloaded).toBe(1)
})

test('an aborted backup releases its group, even if its reader never returns', async () => {
  const { host } = await startUnloadingRoom()
  const controller = new AbortController()
  await begin(host.backup('room', { signal: controller.signal }))
  await pass(20_000)
  expect(host.status().unloaded).toBe(0)
  controller.abort()
  await pass(20_000)
  expect(host.status().unloaded).toBe(1)
})

test('an idle group cancels a stalled backup of a replaced snapshot', LONG, async () => {
  const { host, node } = await startUnloadingRoom()
  const rest = await begin(node.backup())
  await node.propose(text('second'))
  await node.snapshot()
  await pass(620_000)
  expect(host.status().unloaded).toBe(1)
  await expect(bytesOf(rest)).rejects.toThrow('was not read')
})

test('host.backup cancels a stalled reader of a replaced snapshot', LONG, async () => {
  const { host, node } = await startUnloadingRoom()
  const rest = await begin(host.backup('room'))
  await node.propose(text('second'))
  await node.snapshot()
  await pass(620_000)
  await expect(bytesOf(rest)).rejects.toThrow('was not read')
})
