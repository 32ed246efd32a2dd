import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import type { Embedded } from '../src/index.ts'
import { listKeys, newDirectory, start, startWithLearner } from './support.ts'

const ENDINGS: Record<string, (server: Embedded) => Promise<void>> = {
  close: (server) => server.close(),
  'member.close': ({ member }) => member.close(),
  'member.leave': ({ member }) => member.leave(),
  'member.remove of itself': ({ member }) => member.remove(member.node.id),
}

test.for(Object.keys(ENDINGS))(
  'stopping with %s completes in-flight requests and rejects new requests without applying them',
  async (name) => {
    const { voter, learner } = await startWithLearner()
    const { client } = learner
    const keys = Array.from({ length: 300 }, (_, at) => `k${at}`).sort()
    const watching = client.watch('other')[Symbol.asyncIterator]().next()
    const puts = Promise.all(keys.map((key) => client.put(key, '')))
    const ending = ENDINGS[name]!(learner)
    const refusal = { message: 'etcdserver: server stopped', outcome: 'not-applied' }
    await Promise.all([
      puts,
      ending,
      expect(client.put('late', '')).rejects.toMatchObject(refusal),
      expect(watching).rejects.toMatchObject(refusal),
    ])
    expect(await listKeys(voter)).toEqual(keys)
  },
)

test('a member resumes serving after leave() fails', async () => {
  const { client, member } = await start({ location: await newDirectory() })
  const refused = expect(member.leave()).rejects.toMatchObject({
    code: 'MEMBERSHIP_CHANGE_REFUSED',
  })
  await Promise.all([refused, client.put('a', '')])
})

test('close() immediately marks the member as not ready and gracefully stops leader tasks', async () => {
  const { client, member, close } = await start({ location: await newDirectory() })
  let rounds = 0
  const leading = member.lead(async ({ signal }) => {
    while (!signal.aborted) await client.put('round', String(rounds++))
  })
  await until(() => rounds > 1)
  const closing = close()
  expect(member.health().isReady).toBe(false)
  await Promise.all([leading, closing])
})
