import { randomBytes } from 'node:crypto'
import { eventually, freeAddresses, REAL_TICKS } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { startEmbedded } from '../src/index.ts'
import { newDirectory, QUIET } from './support.ts'

test('members with worker threads transfer state files, forward requests and export metrics', async () => {
  const [first = '', second = ''] = await freeAddresses(2)
  const shared = {
    ...QUIET,
    ...REAL_TICKS,
    founders: [first],
    voters: 1,
    insecure: true,
    keepEntries: 0,
    workerThread: true,
  }
  await using voter = await startEmbedded({
    ...shared,
    address: first,
    location: await newDirectory(),
  })
  const location = await newDirectory()
  // The second snapshot is incremental.
  for (const key of ['one', 'two']) {
    const value = randomBytes(500_000).toString('hex')
    const { revision } = await voter.client.put(key, value)
    await voter.client.compact(revision, { physical: true })
    await voter.member.node.snapshot()
    await using learner = await startEmbedded({ ...shared, address: second, location })
    expect((await learner.client.get(key))?.text === value).toBe(true)
    // Only the leader can reject a membership change.
    await expect(learner.client.members.remove(1n)).rejects.toThrow(/member not found/)
  }
  await eventually(async () => {
    const metrics = await voter.metrics()
    expect(metrics).toMatch(/^etcd_disk_wal_fsync_duration_seconds_count [1-9]/m)
    expect(metrics).toMatch(/^coracle_raft_messages_sent_total\S* [1-9]/m)
  })
})

test('responses report the term of the last applied entry after a snapshot and a restart', async () => {
  const options = { ...QUIET, workerThread: true, location: await newDirectory() }
  const terms: number[] = []
  for (const key of ['before', 'after']) {
    await using server = await startEmbedded(options)
    const { client, member } = server
    const { header } = await client.raw.call('etcdserverpb.KV/Put', { key: Buffer.from(key) })
    const { term } = member.node.status()
    expect(header?.raft_term).toMatchObject({ low: term, high: 0 })
    expect((await client.status()).raftTerm).toBe(term)
    terms.push(term)
    await member.node.snapshot()
  }
  expect(terms[1]).toBeGreaterThan(terms[0]!)
})
