/**
 * Checks that keys-only reads return the same metadata as full reads. Keys-only reads use the
 * index, whereas full reads use the stored records.
 */
import { codecsOf } from '@coracle/etcd-protocol'
import { encodeCommand } from '@coracle/kv-state-machine'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Harness, startHarness, text } from '../../support/harness.ts'

const KEYS = 5_000
/** Chosen so that the revision varint grows from five to six bytes during the test. */
const FIRST_REVISION = 2 ** 35 - 100
const LONG_PREFIX = 'p'.repeat(20_000)

let harness: Harness

function apply(command: Parameters<typeof encodeCommand>[0]): void {
  harness.stateMachine.apply([{ index: 1, term: 1, data: encodeCommand(command) }])
}

function put(key: string, lease = 0n): void {
  apply({ type: 'put', request: { key: text(key), value: text('v'), lease } })
}

function remove(key: string, end = ''): void {
  apply({ type: 'delete-range', request: { key: text(key), rangeEnd: text(end), prevKv: false } })
}

beforeAll(async () => {
  harness = await startHarness()
  apply({ type: 'lease-grant', request: { id: -5n, ttl: 1_000 } })
  put('k early')
  put('k early')
  apply({ type: 'new-cluster', request: { bumpRevision: FIRST_REVISION } })
  for (let at = 0; at < KEYS; at++) put(`k${at}`, at % 3 === 0 ? -5n : 0n)
  for (let at = 0; at < KEYS; at += 5) put(`k${at}`)
  for (let at = 0; at < KEYS; at += 7) remove(`k${at}`)
  for (let at = 0; at < KEYS; at += 21) put(`k${at}`)
  remove('k2', 'k3')
  for (let at = 0; at < 150; at++) put(`${LONG_PREFIX}${at}`)
})
afterAll(() => harness[Symbol.asyncDispose]())

async function range(request: object) {
  const { requests, responses } = codecsOf('etcdserverpb.KV/Range')
  const bytes = requests.encode({ key: text('k'), range_end: text('l'), ...request })
  const response = responses.decode(await harness.client.bytes('/etcdserverpb.KV/Range', bytes))
  const kvs = response.kvs.map(({ key, create_revision, mod_revision, version, lease }) =>
    JSON.stringify([Buffer.from(key).toString(), create_revision, mod_revision, version, lease]),
  )
  return { kvs, more: response.more, count: response.count }
}

test.each([
  ['all', {}],
  ['a page', { limit: 1_234 }],
  ['a few', { limit: 3 }],
  [
    'a range that starts and ends inside index pages',
    { key: text('k1234'), range_end: text('k4321') },
  ],
  ['a past revision', { revision: FIRST_REVISION + KEYS + 1_300 }],
  ['a past revision with a limit', { revision: FIRST_REVISION + KEYS - 10, limit: 2_500 }],
  ['in reverse', { sort_order: 2 }],
  ['filtered', { min_mod_revision: FIRST_REVISION + 2_000 }],
  ['with a long common prefix', { key: text('p'), range_end: text('q') }],
])('keys-only results match full results: %s', async (_, request) => {
  const whole = await range(request)
  expect(whole.kvs.length).toBeGreaterThan(2)
  expect(await range({ ...request, keys_only: true })).toEqual(whole)
})
