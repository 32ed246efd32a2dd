import { describe, expect, test } from 'vitest'
import { decodeCommand, encodeCommand, type KvCommand, kvStateMachine } from '../src/index.ts'
import { applyAs, codeOf, storeWithAuth } from './auth-requests.ts'
import { startCluster } from './kv-cluster.ts'
import { apply, applyPut, bytes, op, pairs, put, read, text, txn } from './requests.ts'

const { MAX_SAFE_INTEGER: MAX, MIN_SAFE_INTEGER: MIN } = Number
const addition = { by: -2, min: MIN, max: MAX }
const commands: readonly KvCommand[] = [
  { type: 'put', request: put('n', '', { addition }) },
  { type: 'txn', request: txn({ success: [op.put('n', '', { addition })] }) },
]

describe('add', () => {
  test('concurrent additions on two members take one log entry each, and return distinct sums', async () => {
    const { kv, leader } = await startCluster()
    const first = await kv.node.read()
    const calls = Array.from({ length: 100 }, (_, at) => (at % 2 ? kv : leader.kv).add('n', 1))
    const results = await Promise.all(calls)
    expect(new Set(results.map(({ value }) => value)).size).toBe(100)
    expect(results.every(({ value, revision }) => revision === value + 1)).toBe(true)
    expect((await kv.node.read()) - first).toBe(100)
    expect((await kv.get('n'))?.text).toBe('100')
  })

  test.each([
    ['41', 1, {}, 42],
    ['0', -10, {}, -10],
    ['-10', 10, {}, 0],
    ['5', -5, { min: 0 }, 0],
    ['8', 1, { max: 9 }, 9],
    [`${2n ** 53n + 1n}`, -2, {}, MAX],
  ])('adds to %s', async (value, by, bounds, sum) => {
    const { kv } = await startCluster()
    await kv.put('n', value)
    expect(await kv.add('n', by, bounds)).toEqual({ value: sum, revision: 3 })
    expect((await kv.get('n'))?.text).toBe(`${sum}`)
  })

  test.each<readonly [string, number, object, string]>([
    ['5', -6, { min: 0 }, 'OUT_OF_RANGE'],
    ['9', 1, { max: 9 }, 'OUT_OF_RANGE'],
    [`${MAX}`, 1, {}, 'OUT_OF_RANGE'],
    [`${MIN}`, -1, {}, 'OUT_OF_RANGE'],
    [`${-(2n ** 63n)}`, 0, {}, 'OUT_OF_RANGE'],
    ...['', '1.5', '007', '-0', '+1', ' 1', '1\n', '1e3', '0x1', '٣', '1'.repeat(21)].map(
      (value) => [value, 1, {}, 'NOT_AN_INTEGER'] as const,
    ),
  ])('rejects an addition to %j, and changes nothing', async (value, by, bounds, code) => {
    const { kv } = await startCluster()
    const { revision } = await kv.put('n', value)
    await expect(kv.add('n', by, bounds)).rejects.toMatchObject({ name: 'KvError', code })
    const success = [
      { put: 'receipt', value: '' },
      { add: 'n', by, ...bounds },
    ] as const
    await expect(kv.txn({ success })).rejects.toMatchObject({ code })
    expect(await kv.range({ prefix: '' })).toMatchObject({ revision, pairs: [{ text: value }] })
  })

  test.each<[unknown, object, ErrorConstructor]>([
    [0.5, {}, RangeError],
    [2 ** 53, {}, RangeError],
    ['1', {}, TypeError],
    [1, { min: 1, max: 0 }, RangeError],
    [1, { min: null }, TypeError],
    [1, { previous: true }, TypeError],
  ])('rejects the arguments %j and %j', async (by, options, type) => {
    const { kv } = await startCluster()
    await expect(kv.add('n', by as number, options)).rejects.toThrow(type)
    const success = [{ add: 'n', by: by as number, ...options }]
    await expect(kv.txn({ success })).rejects.toThrow(type)
  })

  test('a transaction evaluates only the additions of the chosen branch, and reads their sums', async () => {
    const { kv } = await startCluster()
    const { results } = await kv.txn({
      compare: [{ key: 'n', version: 1 }],
      success: [{ add: 'n', by: 1, max: 0 }],
      failure: [{ get: 'n' }, { add: 'n', by: 7 }, { get: 'n' }],
    })
    expect(results).toMatchObject([[], [], [{ text: '7' }]])
  })

  test.each([{ add: 'n', by: 1 }, { put: 'n', value: '1' }, { delete: { prefix: '' } }])(
    'a branch cannot add to a key that it also writes with %j',
    async (other) => {
      const { kv } = await startCluster()
      await expect(kv.txn({ success: [other, { add: 'n', by: 1 }] })).rejects.toThrow('twice')
    },
  )

  test('only a new key gets the lease', async () => {
    const { kv } = await startCluster()
    const { id } = await kv.leases.grant(60)
    await expect(kv.add('n', 1, { lease: 5n })).rejects.toMatchObject({ code: 'LEASE_NOT_FOUND' })
    await kv.add('n', 1, { lease: id })
    await kv.add('permanent', 1)
    for (const options of [{}, { lease: 5n }, { ttl: 5 }])
      for (const key of ['n', 'permanent']) await kv.add(key, 1, options)
    expect((await kv.range({ prefix: '' })).pairs).toMatchObject([
      { text: '4', lease: id },
      { text: '4', lease: 0n },
    ])
  })

  test('watches and mirrors see puts of the sums', async () => {
    const { kv } = await startCluster()
    await using mirror = await kv.mirror('n')
    await kv.add('n', 1)
    const { revision } = await kv.add('n', 2)
    const { value } = await kv.watch('n', { startRevision: revision, previous: true }).next()
    expect(value).toMatchObject({ type: 'put', pair: { text: '3' }, previous: { text: '1' } })
    await mirror.reached(revision)
    expect(mirror.pairs.get('n')?.text).toBe('3')
  })

  test('the quota rejects additions', async () => {
    const { kv } = await startCluster({ quotaBackendBytes: 100 })
    await expect(kv.add('n', 1)).rejects.toMatchObject({ code: 'NO_SPACE' })
    const success = [{ add: 'n', by: 1 }]
    await expect(kv.txn({ success })).rejects.toMatchObject({ code: 'NO_SPACE' })
  })
})

describe.each(commands)('an addition in a $type command', (command) => {
  test('is decoded unchanged', () => {
    expect(decodeCommand(encodeCommand(command))).toEqual(command)
  })

  test.each([
    ['read', 'PERMISSION_DENIED'],
    ['write', 'PERMISSION_DENIED'],
    ['readwrite', null],
  ] as const)('by a user with %s permission fails with %s', (permission, code) => {
    const machine = storeWithAuth([permission, 'n'])
    expect(codeOf(applyAs(machine, 'ann', command))).toBe(code)
    expect(pairs(read(machine, 'n'))).toEqual(code === null ? ['n=-2'] : [])
  })

  test('is blocked by the no-space alarm', () => {
    const machine = kvStateMachine()
    const alarm = { memberId: 'a', type: 'no-space' } as const
    apply(machine, { type: 'alarm', request: { action: 'raise', alarm } })
    expect(codeOf(apply(machine, command))).toBe('NO_SPACE')
  })
})

test('an addition returns the previous pair, and ignores the other fields of a put', () => {
  const machine = kvStateMachine()
  applyPut(machine, 'n', '5')
  const flags = { prevKv: true, ignoreValue: true, ignoreLease: true }
  const result = applyPut(machine, 'n', 'ignored', { addition, ...flags })
  expect(result).toMatchObject({ sum: 3, prevKv: { value: bytes('5') } })
  apply(machine, {
    type: 'txn',
    request: txn({ success: [op.txn({ success: [op.put('n', '', { addition, ...flags })] })] }),
  })
  expect(text(read(machine, 'n').kvs[0]!.value)).toBe('1')
})

test.each([
  [{ ...addition, by: '1' }, TypeError],
  [{ by: 1 }, TypeError],
  [null, TypeError],
  [{ ...addition, by: 0.5 }, RangeError],
])('the addition %j cannot be encoded', (given, type) => {
  const request = put('n', '', { addition: given as never })
  expect(() => encodeCommand({ type: 'put', request })).toThrow(type)
})
