/** Tests watch events that are delayed by a slow disk read for prevKv. */
import { expect, test, vi } from 'vitest'
import { applyTo, loop, metaAt, open, rounds, signal, SlowFiles, until } from './on-disk.ts'
import { applyPut, put } from './requests.ts'
import { watch, watchRequest } from './watchers.ts'

/**
 * Creates a watched store with keys k0 to k39 at revision 41. The test controls when disk reads
 * complete.
 */
async function watched() {
  const files = new SlowFiles()
  const machine = await open(files, { eventLoop: loop })
  for (let at = 0; at < 40; at++) applyPut(machine, `k${at}`, 'v'.repeat(60))
  await machine.persist(metaAt(1), { signal })
  const reads: (() => void)[] = []
  files.delay = () => new Promise((resolve) => reads.push(resolve))
  const cooperative = machine.cooperative(loop)
  const stream = machine.watchStream(loop)
  const seen: string[] = []
  watch(stream, watchRequest('k', 'l', { prevKv: true }), ({ revision }) => {
    seen.push(`events ${revision}`)
  })
  return {
    stream,
    seen,
    change: (key: string) => applyTo(cooperative, { type: 'put', request: put(key) }),
    ask: () => stream.requestBookmark!((revision) => seen.push(`bookmark ${revision}`)),
    completeRead: async () => {
      await until(() => reads.length > 0)
      reads.shift()!()
      await rounds(100)
    },
  }
}

test('a progress notification waits only for events that occurred before it was requested', async () => {
  const { seen, change, ask, completeRead } = await watched()
  for (const key of ['k0', 'k1']) {
    await change(key)
    ask()
  }
  expect(seen).toEqual([])
  await completeRead()
  expect(seen.splice(0)).toEqual(['events 42', 'bookmark 42'])
  await completeRead()
  await change('k40')
  expect(seen).toEqual(['events 43', 'bookmark 43', 'events 44'])
})

test('a progress notification never reports a revision from before a watcher was created', async () => {
  const { stream, seen, change, ask, completeRead } = await watched()
  await change('k0')
  ask()
  await change('k1')
  watch(stream, watchRequest('other'))
  await completeRead()
  await completeRead()
  expect(seen).toEqual(['events 42', 'events 43', 'bookmark 43'])
})

test.each(['pause', 'close'] as const)(
  'stream.%s() cancels a pending progress notification',
  async (end) => {
    const { stream, change, completeRead } = await watched()
    const listener = vi.fn()
    await change('k0')
    stream.requestBookmark!(listener)
    stream[end]!()
    await completeRead()
    expect(listener).not.toHaveBeenCalled()
  },
)
