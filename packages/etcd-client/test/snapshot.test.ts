import * as errors from '@coracle/etcd-protocol/errors'
import { expect, test } from 'vitest'
import { Code, type EtcdClient, type SnapshotOptions } from '../src/index.ts'
import { scripted, settled } from './scripted.ts'

/** Long enough that the client yields a part of it before the digest. */
const CHUNK = { blob: new Uint8Array(33) }

function firstChunk(etcd: EtcdClient, options?: SnapshotOptions): Promise<unknown> {
  return settled(etcd.snapshot(options)[Symbol.asyncIterator]().next())
}

test('a snapshot follows a linearizable read on the same member, also when it is retried', async () => {
  const { etcd, next, calls } = scripted()
  const chunk = firstChunk(etcd)
  for (const response of [{}, errors.stopped, {}, CHUNK]) await (await next()).answer(response)
  expect(await chunk).toMatchObject({ done: false })
  expect(calls.map(({ name, endpoint }) => `${name} ${endpoint}`)).toEqual([
    'Range 0',
    'Snapshot 0',
    'Range 1',
    'Snapshot 1',
  ])
  expect(calls[0]?.requests).toMatchObject([{ serializable: false }])
})

test('a snapshot is not taken from a member that replaced the confirmed one', async () => {
  const { etcd, next, reconnect } = scripted()
  const chunk = firstChunk(etcd)
  const read = await next()
  reconnect()
  await read.answer({})
  expect(await next()).toMatchObject({ name: 'Snapshot', isCanceled: true })
  for (const response of [{}, CHUNK]) await (await next()).answer(response)
  expect(await chunk).toMatchObject({ done: false })
})

test.each([
  ['a learner', errors.notSupportedForLearner],
  ['a member without a leader', errors.noLeader],
])('the error of %s names the option that saves its data', async (_, error) => {
  const { etcd, next } = scripted({ retry: false })
  const failure = firstChunk(etcd)
  await (await next()).answer(error)
  expect(await failure).toMatchObject({
    code: error.code,
    message: expect.stringContaining('pass serializable: true'),
  })
  const chunk = firstChunk(etcd, { serializable: true })
  const call = await next()
  expect(call.name).toBe('Snapshot')
  await call.answer(CHUNK)
  expect(await chunk).toMatchObject({ done: false })
})

test('a failure of the transfer does not suggest a stale snapshot', async () => {
  const { etcd, next } = scripted({ retry: false })
  const failure = firstChunk(etcd)
  for (const response of [{}, errors.stopped]) await (await next()).answer(response)
  expect(await failure).toMatchObject({
    code: Code.UNAVAILABLE,
    message: expect.not.stringContaining('serializable'),
  })
})
