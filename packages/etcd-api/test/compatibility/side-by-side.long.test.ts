import { seededRandom } from '@coracle/raft-core/internal'
import { eventually, isInstalled } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startServer } from '../../src/index.ts'
import { rawClient, text, wireId } from '../support/harness.ts'
import { intended } from '../support/intended-differences.ts'
import { KEEP_ALIVE, randomRequests, type Step, WATCH } from '../support/random-requests.ts'
import { startRealEtcd } from '../support/real-etcd.ts'
import { exact, type Side, sideOf } from '../support/side.ts'

/** The number of random sequences. The nightly CI run overrides it with a higher value. */
const SEQUENCES = Number(process.env['CORACLE_SIDE_BY_SIDE'] ?? 60)
const FIRST_SEED = Number(process.env['CORACLE_SEED'] ?? 1)
const STEPS = 25
/**
 * Only every Nth sequence uses watches, which are slow because etcd syncs watchers every 100 ms.
 */
const WATCHES = 5
/** The number of server pairs that are compared concurrently. The tests are mostly I/O-bound. */
const PAIRS = 3

const key = text('k')
const put = (each: string): object => ({ request_put: { key: text(each) } })
const puts = (count: number): object[] => Array.from({ length: count }, (_, i) => put(`k${i}`))
const nested = (depth: number, innermost: object): object =>
  depth === 0 ? innermost : { request_txn: { success: [nested(depth - 1, innermost)] } }

/** Boundary cases that the random generator does not produce. */
const LIMITS: Readonly<Record<string, Step>> = {
  'a value of a megabyte': {
    method: 'KV/Put',
    request: { key, value: new Uint8Array(1_000_000), prev_kv: true },
  },
  'a value beyond the limit of requests': {
    method: 'KV/Put',
    request: { key, value: new Uint8Array(1_600_000) },
  },
  'a value beyond the limit of messages': {
    method: 'KV/Put',
    request: { key, value: new Uint8Array(2_200_000) },
  },
  'a key of a megabyte': { method: 'KV/Put', request: { key: new Uint8Array(1_000_000).fill(97) } },
  'the largest range': { method: 'KV/Range', request: { key, range_end: Uint8Array.of(0) } },
  'the maximum number of operations': { method: 'KV/Txn', request: { success: puts(128) } },
  'one operation too many': { method: 'KV/Txn', request: { failure: puts(129) } },
  'the maximum number of comparisons': {
    method: 'KV/Txn',
    request: { compare: Array.from({ length: 128 }, () => ({ key })) },
  },
  'one comparison too many': {
    method: 'KV/Txn',
    request: { compare: Array.from({ length: 129 }, () => ({ key })) },
  },
  'a nested transaction above the remaining limit': {
    method: 'KV/Txn',
    request: { success: [{ request_txn: { success: puts(127) } }, put('a'), put('b')] },
  },
  'a nested transaction at the remaining limit': {
    method: 'KV/Txn',
    request: { success: [{ request_txn: { success: puts(127) } }] },
  },
  'transactions inside transactions': {
    method: 'KV/Txn',
    request: { success: [nested(60, put('deep'))] },
  },
  'a put and a delete of the same key': {
    method: 'KV/Txn',
    request: { success: [put('k'), { request_delete_range: { key, range_end: text('l') } }] },
  },
  'the same key in both branches of a nested transaction': {
    method: 'KV/Txn',
    request: { success: [{ request_txn: { success: [put('x')], failure: [put('x')] } }] },
  },
  'a put of the same key inside and outside': {
    method: 'KV/Txn',
    request: { success: [{ request_txn: { failure: [put('x')] } }, put('x')] },
  },
  'the longest lease': { method: 'Lease/LeaseGrant', request: { ID: 77, TTL: 9_000_000_000 } },
  'the remaining TTL of the longest lease': {
    method: 'Lease/LeaseTimeToLive',
    request: { ID: 77, keys: true },
  },
  'its end': { method: 'Lease/LeaseRevoke', request: { ID: 77 } },
  'a lease that is too long': {
    method: 'Lease/LeaseGrant',
    request: { ID: 78, TTL: 9_000_000_001 },
  },
  'the largest encodable TTL': {
    method: 'Lease/LeaseGrant',
    request: { ID: 79, TTL: wireId(2n ** 63n - 1n) },
  },
  'a negative TTL': { method: 'Lease/LeaseGrant', request: { ID: 80, TTL: -7 } },
  'a lease of no id': { method: 'Lease/LeaseRevoke', request: {} },
  'a renewal of no id': { method: KEEP_ALIVE, request: {} },
  'hashing a future revision': { method: 'Maintenance/HashKV', request: { revision: 999_999 } },
  'compacting a future revision': { method: 'KV/Compact', request: { revision: 999_999 } },
  'a compaction below 0': { method: 'KV/Compact', request: { revision: -1 } },
}

type Sides = readonly [theirs: Side, ours: Side]

interface Pair extends AsyncDisposable {
  readonly sides: Sides
}

async function startPair(): Promise<Pair> {
  const etcd = await startRealEtcd()
  const ours = await startServer({ listen: ['127.0.0.1:0'] })
  const client = rawClient(ours.addresses[0] ?? '')
  const sides = [sideOf(etcd.client), sideOf(client)] as const
  return {
    sides,
    async [Symbol.asyncDispose]() {
      for (const side of sides) side[Symbol.dispose]()
      client[Symbol.dispose]()
      await ours[Symbol.asyncDispose]()
      await etcd[Symbol.asyncDispose]()
    },
  }
}

function sideBySide(): void {
  let pairs: readonly Pair[]
  beforeAll(async () => {
    pairs = await Promise.all(Array.from({ length: PAIRS }, startPair))
  })
  afterAll(async () => {
    await Promise.all(pairs.map((pair) => pair[Symbol.asyncDispose]()))
  })

  describe('differential tests against etcd', () => {
    test(
      'returns identical responses to random request sequences',
      { timeout: 3_600_000 },
      async () => {
        let seed = FIRST_SEED
        const compareSome = async ({ sides }: Pair): Promise<void> => {
          while (seed < FIRST_SEED + SEQUENCES) await compareSequence(sides, seed++)
        }
        await Promise.all(pairs.map(compareSome))
      },
    )

    test.each(Object.entries(LIMITS))('returns identical responses for %s', async (_, step) => {
      const { sides } = pairs[0] as Pair
      const [theirs, own] = await Promise.all(sides.map((side) => side.take(step)))
      expect(own).toEqual(theirs)
    })
  })
}

async function compareSequence(sides: Sides, seed: number): Promise<void> {
  const dice = seededRandom(seed)
  const isWatching = seed % WATCHES === 0
  const requests = randomRequests(dice, isWatching)
  const steps: Step[] = []
  await Promise.all(sides.map((side) => side.begin()))
  for (let i = 0; i < STEPS; i++) {
    const step = requests.next(sides[1].revision)
    if (isWatching && canDiscardEvents(step)) await expectSameWatchEvents(sides, seed, steps)
    steps.push(step)
    const [theirs, own] = await Promise.all(sides.map((side) => side.take(step)))
    if (intended(step, theirs, own) !== undefined) continue
    expect({ seed, step, answer: own }).toEqual({ seed, step, answer: theirs })
  }
  if (isWatching) await expectSameWatchEvents(sides, seed, steps)
}

/**
 * Whether the request can discard undelivered watch events. Watchers must catch up before such a
 * request, or the result would depend on timing.
 */
function canDiscardEvents({ method, request }: Step): boolean {
  return method === 'KV/Compact' || (method === WATCH && 'cancel_request' in request)
}

async function expectSameWatchEvents(
  sides: Sides,
  seed: number,
  steps: readonly Step[],
): Promise<void> {
  await Promise.all(sides.map((side) => side.settle()))
  await eventually(() => {
    const [theirs, ours] = sides.map(({ watched }) => watched)
    expect({ seed, watched: ours }).toEqual({ seed, watched: theirs })
  }).catch((cause: unknown) => {
    throw new Error(readable(steps), { cause })
  })
}

function readable(steps: readonly Step[]): string {
  return steps
    .map(({ method, request }) => `${method} ${JSON.stringify(exact(request))}`)
    .join('\n')
}

describe.runIf(isInstalled('etcd'))('compared with etcd', () => {
  sideBySide()
})
