import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { newDirectory, start } from './support.ts'

test.each([false, true])(
  'defragmentation deletes the log segments that are kept for reuse (workerThread: %s)',
  async (workerThread) => {
    const location = await newDirectory()
    const options = { location, workerThread, keepEntries: 0, snapshotBytes: 1 << 30 }
    const { client, member, close } = await start(options)
    const countSegments = async (): Promise<number> =>
      (await readdir(join(location, 'raft'))).filter((name) => name.startsWith('log-')).length
    for (let fill = 0; fill < 60; fill++) await client.put('large', Buffer.alloc(1 << 20, fill))
    await member.node.snapshot()
    expect(await countSegments()).toBeGreaterThan(3)
    // The log is compacted in the background. The active segment and its successor remain.
    await eventually(async () => {
      await client.defragment()
      expect(await countSegments()).toBeLessThanOrEqual(2)
    })
    await client.put('after', 'kept')
    await close()
    const restarted = await start(options)
    expect((await restarted.client.get('after'))?.text).toBe('kept')
  },
)
