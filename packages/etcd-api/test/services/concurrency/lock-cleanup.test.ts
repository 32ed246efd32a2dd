/** Tests what a failed `Lock` call leaves in the queue. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { startHarness, text } from '../../support/harness.ts'

async function start() {
  const harness = await startHarness()
  onTestFinished(() => harness[Symbol.asyncDispose]())
  const { client } = harness.server
  for (const ID of [1, 2]) await client.raw.call('etcdserverpb.Lease/LeaseGrant', { ID, TTL: 600 })
  const lock = (lease: number, signal?: AbortSignal) =>
    client.raw.call('v3lockpb.Lock/Lock', { name: text('l'), lease }, signal ? { signal } : {})
  const listKeys = async () =>
    (await client.range({ prefix: 'l/' })).pairs.map(({ keyText }) => keyText)
  return { ...harness, client, lock, listKeys }
}

test.each(['a retry', 'a caller that only reads'])(
  'a late cleanup keeps the key with which %s holds the lock',
  async (holder) => {
    const { node, client, lock, listKeys } = await start()
    await lock(1)
    const [timeout, reads] = [new AbortController(), vi.spyOn(node, 'read')]
    const cancelled = lock(2, timeout.signal).catch(() => {})
    await expect.poll(() => reads.mock.settledResults[0]?.type).toBe('fulfilled')
    const cleanup = new Promise<Uint8Array>((resolve) => {
      vi.spyOn(node, 'propose').mockImplementationOnce((command) => {
        resolve(command)
        return Promise.reject(new Error('the member is partitioned'))
      })
    })
    timeout.abort()
    await Promise.all([cancelled, cleanup])

    await client.delete('l/1')
    if (holder === 'a retry') await lock(2)
    await node.propose(await cleanup)
    expect(await listKeys()).toEqual(['l/2'])
  },
)

test('a repeated call writes nothing', async () => {
  const { stateMachine, lock } = await start()
  await lock(1)
  const { revision } = stateMachine
  await lock(1)
  expect(stateMachine.revision).toBe(revision)
})

test('a call that is cancelled before its key is proposed withdraws the proposal', async () => {
  const { node, lock } = await start()
  const [timeout, propose] = [new AbortController(), vi.spyOn(node, 'propose')]
  node.hold()
  const cancelled = lock(1, timeout.signal).catch(() => {})
  await node.holding(1)
  const isWanted = propose.mock.calls[0]![1]!.isWanted!
  expect(isWanted()).toBe(true)
  timeout.abort()
  await cancelled
  expect(isWanted()).toBe(false)
  node.release()
})
