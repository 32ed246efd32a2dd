import { memoryStateDisk } from '@coracle/raft-core'
import { memoryDisk } from '@coracle/storage-memory'
import { virtualWorld } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test } from 'vitest'
import { durableKvStateMachine, startKvStore } from '../src/index.ts'

/** Returns a function that starts the member, adds a key, takes a snapshot, and returns all keys. */
function createMember(keepEntries: number) {
  const [log, state] = [memoryDisk(), memoryStateDisk()]
  const { environment } = virtualWorld()
  return async (kind: 'default' | 'durable', key: string) => {
    await using storage = log.open()
    await using files = state.open()
    await using stateMachine = kind === 'durable' ? durableKvStateMachine(files) : undefined
    const transport = memoryNetwork({ environment }).transport('a')
    const membership = [{ id: 'a', address: '' }]
    await using kv = await startKvStore({
      id: 'a',
      membership,
      storage,
      transport,
      stateMachine,
      environment,
      keepEntries,
    })
    await kv.put(key, '')
    await kv.node.snapshot()
    return (await kv.range({ prefix: '' })).pairs.map(({ keyText }) => keyText)
  }
}

test('the default state machine is rebuilt from the storage', async () => {
  const run = createMember(0)
  await run('default', 'a')
  expect(await run('default', 'b')).toEqual(['a', 'b'])
})

test('the default state machine rejects a log whose state is on disk, and changes nothing', async () => {
  const run = createMember(0)
  await run('durable', 'a')
  await expect(run('default', 'b')).rejects.toMatchObject({ code: 'STATE_MISSING' })
  expect(await run('durable', 'c')).toEqual(['a', 'c'])
})

test('omitting the durable state machine loses nothing while the log is complete', async () => {
  const run = createMember(100)
  await run('durable', 'a')
  expect(await run('default', 'b')).toEqual(['a', 'b'])
  expect(await run('durable', 'c')).toEqual(['a', 'b', 'c'])
})
