import { expect, test } from 'vitest'
import { restoreNode, startNode } from '../../src/index.ts'
import { Network, virtualTime } from '../shared-transport/network.ts'
import { Disk } from '../support/disk.ts'
import { text } from '../support/messages.ts'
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
