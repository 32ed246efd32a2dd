/** Tests the API with all values on a slow or failing disk. */
import { setImmediate } from 'node:timers/promises'
import { codecsOf } from '@coracle/etcd-protocol'
import type { KeyValue } from '@coracle/etcd-protocol/wire'
import { durableKvStateMachine, encodeCommand } from '@coracle/kv-state-machine'
import { bootstrapMembership, memoryStateFiles, systemEnvironment } from '@coracle/raft-core'
import { status } from '@grpc/grpc-js'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { type Harness, startHarness, text } from '../support/harness.ts'

/**
 * All keys are written in one revision. This many keys produce sub-revisions that take one, two and
 * three bytes to encode.
 */
const KEYS = 16_500
const PAIRS = Array.from({ length: KEYS }, (_, at) => ({
  key: `${10_000 + at}`,
  value: 'v'.repeat(at % 1_000 === 499 ? 20_000 : at % 50),
}))

const files = memoryStateFiles()
const stateMachine = durableKvStateMachine(files, {
  deferValues: true,
  cacheBytes: 0,
  segmentBytes: 8_000,
})
let harness: Harness
let isBroken = false
/** Disk reads block on this promise. */
let stall = Promise.resolve()

beforeAll(async () => {
  const { signal } = new AbortController()
  await stateMachine.loadSnapshot({ signal })
  const success = PAIRS.map(({ key, value }) => ({
    type: 'put' as const,
    request: { key: text(key), value: text(value) },
  }))
  const position = { index: 1, term: 1 }
  stateMachine.apply([
    {
      ...position,
      data: encodeCommand({ type: 'txn', request: { compare: [], success, failure: [] } }),
    },
  ])
  await stateMachine.persist(
    { position, membership: bootstrapMembership([]), membershipIndex: 0 },
    { signal },
  )
  const read = files.readNow.bind(files)
  files.readNow = () => expect.unreachable('a read blocks the event loop')
  files.read = async (name, offset, length, into) => {
    await setImmediate()
    await stall
    if (isBroken) throw new Error('EIO')
    const bytes = read(name, offset, length)
    into?.set(bytes)
    return into ?? bytes
  }
  harness = await startHarness({ stateMachine })
})
beforeEach(() => {
  isBroken = false
})
afterAll(async () => {
  await harness[Symbol.asyncDispose]()
  await stateMachine.close()
})

async function call<Method extends 'DeleteRange' | 'Put' | 'Range' | 'Txn'>(
  method: Method,
  request: object,
) {
  const path = `etcdserverpb.KV/${method}` as const
  const { requests, responses } = codecsOf(path)
  return responses.decode(await harness.client.bytes(`/${path}`, requests.encode(request)))
}

const interval = (from: string, to: string) => ({ key: text(from), range_end: text(to) })
const shown = (kvs: readonly KeyValue[]) =>
  kvs.map(({ key, value }) => ({
    key: Buffer.from(key).toString(),
    value: Buffer.from(value).toString(),
  }))
const http = async (path: string, body?: object): Promise<string> =>
  (
    await fetch(
      `http://${harness.address}${path}`,
      body && { method: 'POST', body: JSON.stringify(body) },
    )
  ).text()

test('returns complete ranges as protobuf and JSON', async () => {
  expect(shown((await call('Range', interval('1', '3'))).kvs)).toEqual(PAIRS)
  expect(
    JSON.parse(await http('/v3/kv/range', { key: btoa('1'), range_end: btoa('13') })),
  ).toHaveProperty('kvs.length', 3_000)
})

test('returns complete ranges when the result order differs from the write order', async () => {
  const byValue = { ...interval('20', '27'), sort_target: 4, sort_order: 2, limit: 200 }
  const sorted = PAIRS.slice(10_000).toSorted((a, b) => b.value.length - a.value.length)
  expect(shown((await call('Range', byValue)).kvs)).toEqual(sorted.slice(0, 200))
})

test('serves keys-only ranges with correct metadata and no disk reads', async () => {
  const { kvs } = await call('Range', interval('10', '13'))
  isBroken = true
  const keys = await call('Range', { ...interval('10', '13'), keys_only: true })
  const numbers = ({ key, create_revision, mod_revision, version }: KeyValue) =>
    JSON.stringify([key, create_revision, mod_revision, version])
  expect(keys.kvs.map(numbers)).toEqual(kvs.map(numbers))
})

test('a transaction that writes can return values that are stored on disk', async () => {
  const { responses } = await call('Txn', {
    success: [
      { request_range: interval('10', '12') },
      { request_put: { key: text('10001'), prev_kv: true } },
      { request_delete_range: { ...interval('11', '12'), prev_kv: true } },
    ],
  })
  expect(shown(responses[0]!.response_range!.kvs)).toEqual(PAIRS.slice(0, 2_000))
  expect(shown([responses[1]!.response_put!.prev_kv!])).toEqual([PAIRS[1]])
  expect(shown(responses[2]!.response_delete_range!.prev_kvs)).toEqual(PAIRS.slice(1_000, 2_000))
})

test('a progress notification waits for events that are delayed by a disk read', async () => {
  using stream = harness.client.duplex('Watch/Watch')
  const create = { create_request: { key: text('16000'), prev_kv: true } }
  stream.send(create)
  await stream.next()
  let resume = (): void => {}
  stall = new Promise((resolve) => (resume = resolve))
  // Bypass the fake node, which would apply the delete synchronously.
  const request = { key: text('16000'), rangeEnd: text(''), prevKv: false }
  await stateMachine
    .cooperative(systemEnvironment())
    .apply([{ index: 2, term: 1, data: encodeCommand({ type: 'delete-range', request }) }])
  stream.send({ progress_request: {} })
  stream.send(create)
  expect(await stream.next().finally(resume)).toMatchObject({ created: true })
  const header = { revision: stateMachine.revision }
  expect(await stream.next()).toMatchObject({ header, events: [{}] })
  expect(await stream.next()).toMatchObject({ header, watch_id: -1 })
})

test('does not retry a write whose result cannot be read from disk', async () => {
  isBroken = true
  const { deletes } = stateMachine.counts
  await expect(
    call('DeleteRange', { ...interval('14', '15'), prev_kv: true }),
  ).rejects.toMatchObject({ code: status.INTERNAL })
  expect(stateMachine.counts.deletes).toBe(deletes + 1)
  await expect(call('Put', { key: text('15000'), prev_kv: true })).rejects.toThrow('was applied')
})

test('a disk read error is reported to the client, in metrics and by /health', async () => {
  isBroken = true
  await expect(
    call('Txn', { success: [{ request_range: { key: text('20499') } }] }),
  ).rejects.toThrow('EIO')
  expect(
    await http('/v3/watch', { create_request: { key: btoa('20000'), start_revision: 1 } }),
  ).toContain('EIO')
  expect(await http('/metrics')).toMatch(/coracle_disk_faults_total\{kind="read"\} [1-9]/)
  expect(await http('/health')).toContain('DISK ERROR:read fault in segments-')
  isBroken = false
  expect(await http('/health')).toContain('"true"')
})
