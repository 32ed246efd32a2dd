/** The agent's checks of the responses that it receives from the cluster. */
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { fromBigInt } from '@coracle/etcd-protocol'
import { UNKNOWN_CLUSTER_ID } from '@coracle/etcd-protocol/internal'
import { expect, test, vi } from 'vitest'
import { openArchive } from '../src/archive/open.ts'
import { CompactedError, RevisionQueue } from '../src/follow/revisions.ts'
import type { Source } from '../src/follow/source.ts'
import { takeSnapshot } from '../src/run/full.ts'
import { fetchPosition } from '../src/run/history.ts'
import { resolveSettings } from '../src/run/options.ts'
import { fetchAuthFingerprint } from '../src/run/users.ts'
import { NEVER, newDirectory, newServer } from './support.ts'

/** Returns a source whose watch delivers these responses, and then closes. */
function sourceWithWatch(responses: object[]): Source {
  const watch = { send() {}, next: async () => responses.shift() ?? null, [Symbol.dispose]() {} }
  return { client: { raw: { open: async () => watch } } as unknown as EtcdClient }
}

function toResponse(...revisions: number[]): object {
  const [key, value] = [Buffer.from('k'), Buffer.from('v')]
  return { events: revisions.map((revision) => ({ kv: { key, value, mod_revision: revision } })) }
}

test.for([
  ['reports a compaction', { compact_revision: 9, canceled: true, events: [] }],
  ['skips a revision', toResponse(4)],
] as const)('replication stops at the missing revision if the watch %s', async ([, response]) => {
  const queue = new RevisionQueue(1)
  const filled = queue.fill(sourceWithWatch([toResponse(2), response]), NEVER)
  await expect(filled).rejects.toStrictEqual(new CompactedError(3))
  expect(await queue.take(NEVER)).toMatchObject([{ number: 2 }])
})

test('a cancelled watch is reported as an outage', async () => {
  const source = sourceWithWatch([{ canceled: true, cancel_reason: 'no leader', events: [] }])
  await expect(new RevisionQueue(1).fill(source, NEVER)).rejects.toMatchObject({
    code: Code.UNAVAILABLE,
    message: expect.stringContaining('no leader'),
  })
})

test('a snapshot from a lagging member is rejected', async () => {
  const [{ client }, lagging, to] = [await newServer(), await newServer(), await newDirectory()]
  const { revision } = await client.put('k', '')
  vi.spyOn(client, 'snapshot').mockImplementation(() => lagging.client.snapshot())
  using archive = await openArchive(to, {})
  const context = { ...resolveSettings({ to }), client, archive }
  await expect(takeSnapshot(context, NEVER)).rejects.toThrow(`lacks revision ${revision}`)
})

test('a member that does not know its cluster ID is not taken for another cluster', async () => {
  const call = async () => ({ header: { cluster_id: fromBigInt(UNKNOWN_CLUSTER_ID), revision: 1 } })
  const client = { raw: { call } } as unknown as EtcdClient
  await expect(fetchPosition(client, NEVER)).rejects.toThrow('not available yet')
})

test('user and role changes are detected without AuthStatus, which etcd 3.4 lacks', async () => {
  const { client } = await newServer()
  const call = client.raw.call.bind(client.raw)
  vi.spyOn(client.raw, 'call').mockImplementation((method, ...rest) =>
    method === 'etcdserverpb.Auth/AuthStatus'
      ? Promise.reject(new ClientError({ code: Code.UNIMPLEMENTED, message: 'unknown method' }))
      : call(method, ...rest),
  )
  const changes = [
    () => client.users.add({ name: 'ann', password: null }),
    () => client.roles.add('reader'),
    () => client.users.grantRole({ user: 'ann', role: 'reader' }),
    () => client.roles.grantPermission('reader', { keys: 'k', access: 'read' }),
  ]
  for (const change of changes) {
    const before = await fetchAuthFingerprint({ client }, NEVER)
    expect(await fetchAuthFingerprint({ client }, NEVER)).toBe(before)
    await change()
    expect(await fetchAuthFingerprint({ client }, NEVER)).not.toBe(before)
  }
})
