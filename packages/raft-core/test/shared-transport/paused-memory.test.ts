import { expect, test } from 'vitest'
import { type Message, wrapTransport } from '../../src/index.ts'
import { COMMAND, createCluster } from './group-cluster.ts'
import { until } from './network.ts'

/** Starts a group, and records the AppendEntries messages of its leader `a`. */
async function startRecorded() {
  const { a, b, startGroup } = createCluster()
  const appends: Extract<Message, { type: 'append-entries' }>[] = []
  const inner = a.shared.group('room')
  const transport = wrapTransport(inner, {
    send(message) {
      if (message.type === 'append-entries' && message.entries.length > 0) appends.push(message)
      inner.send(message)
    },
  })
  await startGroup('room', (id) => (id === 'a' ? { transport } : {}))
  const leader = a.node('room')
  const paused = () => until(() => leader.status().isPaused === true)
  return { leader, follower: b.node('room'), appends, paused }
}

test('a paused node keeps only its latest deduplication records', async () => {
  const { follower, appends, paused } = await startRecorded()
  for (let count = 0; count < 40; count++) await follower.propose(COMMAND)
  await paused()
  const { index, result } = await follower.propose(COMMAND)
  expect(result).toBe(41)
  expect(appends.at(-1)?.receipts?.completeFrom).toBe(index - 32)
})

test('a paused node releases the block into which it copied commands', async () => {
  const { leader, appends, paused } = await startRecorded()
  const nextBlock = async () => {
    await leader.propose(COMMAND)
    return appends.at(-1)?.entries.at(-1)?.data.buffer
  }
  const block = await nextBlock()
  expect(await nextBlock()).toBe(block)
  await paused()
  expect((await nextBlock()) === block).toBe(false)
})
