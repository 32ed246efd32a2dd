import { kvStateMachine } from '@coracle/kv-state-machine'
import { recoverCluster, startNode } from '@coracle/raft-core'
import { memoryDisk } from '@coracle/storage-memory'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test } from 'vitest'
import { etcdServer } from '../../src/index.ts'

test('servers on a recovered node raise its revision once', async () => {
  const disk = memoryDisk()
  const members = [{ id: 'a', address: 'a' }]
  const write = async (): Promise<number> => {
    await using storage = disk.open()
    const stateMachine = kvStateMachine()
    const transport = memoryNetwork().transport('a')
    await using node = await startNode({
      id: 'a',
      membership: members,
      storage,
      transport,
      stateMachine,
    })
    const options = {
      node,
      stateMachine,
      cluster: { id: 1n },
      member: { id: 10n },
      listen: ['127.0.0.1:0'],
    }
    const [first, second] = await Promise.all([etcdServer(options), etcdServer(options)])
    await using server = first
    await using _ = second
    return (await server.client.put('key', '')).revision
  }
  expect(await write()).toBe(2)
  {
    await using storage = disk.open()
    await recoverCluster(storage, { id: 'a', members, commitUncertain: true })
  }
  const raised = await write()
  expect(raised).toBeGreaterThan(1e13)
  expect(raised).toBeLessThan(1e14)
  expect(await write()).toBe(raised + 1)
})
