import { kvStateMachine } from '@coracle/kv-state-machine'
import { expect, test, vi } from 'vitest'
import { startHarness, text } from '../../support/harness.ts'

const range = { key: text('a'), serializable: true }

test('headers and Status report the term of the last applied entry', async () => {
  await using harness = await startHarness({}, (node) => node.changeStatus({ appliedTerm: 2 }))
  const { node, client } = harness
  node.changeStatus({ term: 3, role: 'follower', leader: 'abc' })
  expect(await client.call('KV/Range', range)).toMatchObject({ header: { raft_term: 2 } })
  expect(await client.call('Maintenance/Status', {})).toMatchObject({
    header: { raft_term: 2 },
    raftTerm: 2,
  })
  // A real node does not notify its watchers when it applies an entry.
  vi.spyOn(node, 'status').mockReturnValue({ ...node.status(), appliedTerm: 3 })
  expect(await client.call('KV/Range', range)).toMatchObject({ header: { raft_term: 3 } })
  expect(await client.call('Maintenance/Status', {})).toMatchObject({ raftTerm: 3 })
})

test('a slow read reports the term of its data, although the member has caught up since', async () => {
  const stateMachine = kvStateMachine()
  const cooperative = stateMachine.cooperative.bind(stateMachine)
  let term = 2
  async function catchUpAfter<Result>(result: Result): Promise<Awaited<Result>> {
    const read = await result
    term += 1
    harness.node.changeStatus({ term, appliedTerm: term })
    await new Promise((resolve) => {
      setImmediate(resolve)
    })
    return read
  }
  vi.spyOn(stateMachine, 'cooperative').mockImplementation((loop) => {
    const store = cooperative(loop)
    return {
      ...store,
      range: (request) => catchUpAfter(store.range(request)),
      readTxn: (request) => catchUpAfter(store.readTxn(request)),
    }
  })
  await using harness = await startHarness({ stateMachine })
  const { client } = harness
  expect(await client.call('KV/Range', range)).toMatchObject({ header: { raft_term: 2 } })
  expect(await client.call('KV/Txn', { success: [{ request_range: range }] })).toMatchObject({
    header: { raft_term: 3 },
  })
  expect(await client.firstOf('KV/RangeStream', range)).toMatchObject({
    range_response: { header: { raft_term: 4 } },
  })
})
