/** No call of the typed API may cost other members more than its effects need, or fail silently. */
import { inherited } from '@coracle/tooling-test-support/options'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { describe, expect, test } from 'vitest'
import { durableKvStateMachine, encodeCommand, type KvTxn } from '../src/index.ts'
import { toRange } from '../src/store/requests.ts'
import { startCluster } from './kv-cluster.ts'
import { SlowFiles } from './on-disk.ts'

describe('on disk', () => {
  async function start(options: { readonly fileBytes?: number } = {}) {
    const disks: SlowFiles[] = []
    const cluster = await startCluster({}, () => {
      const files = new SlowFiles()
      disks.push(files)
      return durableKvStateMachine(files, { cacheBytes: 0, segmentBytes: 400, ...options })
    })
    const { kv, node, leader } = cluster
    for (let key = 0; key < 20; key++) await kv.put(`files/${key}`, 'x'.repeat(1_000))
    for (const each of [node, leader.node]) await each.snapshot()
    const diskOf = (id: string) => disks[['a', 'b', 'c'].indexOf(id)]!
    return { ...cluster, own: diskOf(cluster.id), other: diskOf(leader.id) }
  }
  const txn: KvTxn = { success: [{ get: { prefix: 'files/' } }, { put: 'done', value: '' }] }

  test("only the calling member reads the values of a transaction's get", async () => {
    const { kv, own, other } = await start()
    const before = [own.reads, other.reads]
    expect((await kv.txn(txn)).results[0]).toHaveLength(20)
    expect([own.reads > before[0]!, other.reads]).toEqual([true, before[1]])
  })

  test('only the calling member reads the previous values of a delete', async () => {
    const { kv, leader, own, other } = await start()
    const before = [own.reads, other.reads]
    const { previous } = await kv.delete({ prefix: 'files/' }, { previous: true })
    expect(previous?.map(({ text }) => text.length)).toEqual(Array(20).fill(1_000))
    await leader.node.read()
    expect([own.reads > before[0]!, other.reads]).toEqual([true, before[1]])
  })

  test('if the previous values cannot be read, the error says that the delete was applied', async () => {
    const { kv, own, leader } = await start()
    using warnings = captureWarnings(/disk fault/)
    own.delay = () => Promise.reject(new Error('a read failed'))
    await expect(kv.delete({ prefix: 'files/' }, { previous: true })).rejects.toMatchObject({
      code: 'OUTCOME_UNKNOWN',
      message: expect.stringContaining('was applied at revision 22'),
    })
    expect(await leader.kv.get('files/0')).toBeNull()
    expect(warnings.messages).toEqual([expect.stringContaining('a read failed')])
  })

  test('the other members read at most 16 KiB for the small gets of each transaction', async () => {
    const { kv, leader, other } = await start()
    const readsFor = async (count: number): Promise<number> => {
      const before = other.reads
      const success = Array.from({ length: count }, (_, key) => ({ get: `files/${key}` }))
      const { results } = await kv.txn({ success })
      expect(results.map(([pair]) => pair?.keyText)).toEqual(success.map(({ get }) => get))
      await leader.node.read()
      return other.reads - before
    }
    expect([await readsFor(10), await readsFor(10), await readsFor(19)]).toEqual([10, 10, 16])
  })

  test("a program's own command gets its previous values at once, however large", async () => {
    const { node } = await start()
    const request = { key: Buffer.from('files/'), rangeEnd: Buffer.from('files0'), prevKv: true }
    const { result } = await node.propose(encodeCommand({ type: 'delete-range', request }))
    expect(result).not.toHaveProperty('deferred')
    expect(result).toHaveProperty('prevKvs.length', 20)
  })

  test.each([
    ['first', 'a/'],
    ['later', 'b/'],
  ])('a compaction does not remove the %s results of an applied transaction', async (_, prefix) => {
    const { kv, node, own } = await start({ fileBytes: 400 })
    const value = 'x'.repeat(40_000)
    const keys = ['a', 'b'].flatMap((list) => Array.from({ length: 4 }, (_, at) => `${list}/${at}`))
    for (const key of keys) await kv.put(key, value)
    await node.snapshot()
    let resume!: () => void
    const stalled = new Promise<void>((resolve) => (resume = resolve))
    const isStalled = new Promise<void>((resolve) => {
      own.delay = () => {
        own.delay = async () => {}
        resolve()
        return stalled
      }
    })
    const reading = kv.txn({ success: [{ get: { prefix: 'a/' } }, { get: { prefix: 'b/' } }] })
    await isStalled
    await kv.delete({ prefix })
    const { revision } = await kv.put('last', '')
    await node.propose(encodeCommand({ type: 'compact', request: { revision } }))
    // Unused files are deleted after a checkpoint.
    for (const round of 'ab') {
      await kv.put('last', round)
      await node.snapshot()
    }
    resume()
    const pairs = (await reading).results.flat()
    expect(pairs.map(({ keyText, text }) => text === value && keyText)).toEqual(keys)
  })

  test('if the results cannot be read, the error says that the transaction was applied', async () => {
    const { kv, own, leader } = await start()
    using warnings = captureWarnings(/disk fault/)
    own.delay = () => Promise.reject(new Error('a read failed'))
    await expect(kv.txn(txn)).rejects.toMatchObject({
      code: 'OUTCOME_UNKNOWN',
      message: expect.stringContaining('the success branch of the transaction was applied'),
    })
    expect(await leader.kv.get('done')).not.toBeNull()
    expect(warnings.messages).toEqual([expect.stringContaining('a read failed')])
  })
})

test('a later page at an earlier revision does not count the range', async () => {
  const { kv, stateMachine } = await startCluster()
  for (const key of 'abcd') await kv.put(key, '')
  const request = { key: Buffer.from('a'), rangeEnd: Buffer.from('z'), limit: 1, revision: 4 }
  expect(stateMachine.range(request)).toMatchObject({ count: 3, more: true })
  expect(
    stateMachine.range(toRange({ from: 'a' }, { limit: 1, revision: 4, after: '0' })),
  ).toMatchObject({
    count: 2,
    more: true,
  })
  expect(await kv.range({ from: 'a' }, { limit: 2, revision: 4 })).toMatchObject({ more: true })
  expect(await kv.range({ from: 'a' }, { limit: 3, revision: 4 })).toMatchObject({ more: false })
})

describe('inherited properties', () => {
  test("count in a transaction's comparisons", async () => {
    const { kv } = await startCluster()
    await kv.put('lock', 'first')
    const txn = { compare: [{ key: 'lock', version: 0 }], success: [{ put: 'lock', value: '' }] }
    expect(await kv.txn(inherited(txn))).toMatchObject({ succeeded: false })
  })

  test("count in a mirror's keys", async () => {
    const { kv } = await startCluster()
    for (const key of 'abc') await kv.put(key, '')
    await using mirror = await kv.mirror(inherited({ from: 'a', to: 'c' }))
    expect([...mirror.pairs.keys()]).toEqual(['a', 'b'])
  })
})

test.each([
  ['TimeoutError', false, 1],
  ['TimeoutError', true, 0],
  ['AbortError', false, 0],
])(
  'a mirror that ends with a %s (observed: %s) warns %d times',
  async (name, isObserved, count) => {
    const warnings: string[] = []
    const { kv } = await startCluster({ onWarning: (message) => warnings.push(message) })
    const end = new AbortController()
    const mirror = await kv.mirror('key', { signal: end.signal })
    if (isObserved) mirror.ended.throwIfAborted()
    end.abort(new DOMException('over', name))
    await mirror.close()
    expect(warnings.filter((each) => each.includes('a mirror has stopped'))).toHaveLength(count)
  },
)
