import { describe, expect, test } from 'vitest'
import { kvStateMachine, type KvStateMachine, type RangeResult } from '../src/index.ts'
import {
  apply,
  applyCompact,
  applyDelete,
  applyPut,
  applyTxn,
  bytes,
  compare,
  op,
  pairs,
  range,
  read,
  text,
  txn,
} from './requests.ts'

const COMPACTED = { type: 'failure', code: 'COMPACTED' }
const FUTURE = { type: 'failure', code: 'FUTURE_REVISION' }
const KEY_NOT_FOUND = { type: 'failure', code: 'KEY_NOT_FOUND' }
const LEASE_NOT_FOUND = { type: 'failure', code: 'LEASE_NOT_FOUND' }

function filled(...keys: string[]): KvStateMachine {
  const machine = kvStateMachine()
  for (const key of keys) applyPut(machine, key, `v${key}`)
  return machine
}

function keys(result: RangeResult): string {
  return result.kvs.map((kv) => text(kv.key)).join(' ')
}

describe('revisions', () => {
  test('a fresh store is at revision 1 and the first write gets revision 2', () => {
    const machine = kvStateMachine()
    expect(machine.revision).toBe(1)
    expect(applyPut(machine, 'a')).toEqual({ type: 'put', prevKv: null, revision: 2 })
    expect(machine.revision).toBe(2)
  })

  test("a put increments the key's version even if the value is unchanged", () => {
    const machine = filled('a', 'a', 'a')
    expect(read(machine, 'a').kvs).toMatchObject([
      { createRevision: 2, modRevision: 4, version: 3, lease: 0n },
    ])
  })

  test('a recreated key has version 1 and a new create revision', () => {
    const machine = filled('a', 'a')
    applyDelete(machine, 'a')
    applyPut(machine, 'a')
    expect(read(machine, 'a').kvs).toMatchObject([
      { createRevision: 5, modRevision: 5, version: 1 },
    ])
  })

  test('a delete that matches no keys does not increment the revision', () => {
    const machine = filled('a')
    const nothing = { type: 'delete-range', deleted: 0, prevKvs: [], revision: 2 }
    expect(applyDelete(machine, 'b', 'z', { prevKv: true })).toEqual(nothing)
    expect(applyDelete(machine, 'z', 'a')).toEqual(nothing)
    expect(machine.revision).toBe(2)
  })

  test('deleting several keys increments the revision only once', () => {
    const machine = filled('c', 'a', 'b')
    const result = applyDelete(machine, 'a', 'c', { prevKv: true })
    expect(result).toMatchObject({ deleted: 2, revision: 5 })
    expect(result.type === 'delete-range' && pairs({ kvs: result.prevKvs })).toEqual([
      'a=va',
      'b=vb',
    ])
    expect(machine.revision).toBe(5)
    expect(machine.keyCount).toBe(1)
  })

  test('a failed request does not increment the revision', () => {
    const machine = filled('a')
    applyPut(machine, 'x', '', { ignoreValue: true })
    applyPut(machine, 'x', '', { lease: 5n })
    applyCompact(machine, 99)
    machine.apply([{ index: 1, term: 1, data: new Uint8Array(0) }])
    expect(machine.revision).toBe(2)
  })

  test('an undecodable command returns UNKNOWN_COMMAND', () => {
    const unknown = { type: 'failure', code: 'UNKNOWN_COMMAND' }
    const machine = kvStateMachine({ stopAtUnknownCommand: false })
    for (const data of [new Uint8Array(0), bytes('\x02\x00'), bytes('\x01\xff')]) {
      expect(machine.apply([{ index: 1, term: 1, data }])).toEqual([unknown])
    }
  })
})

describe('range', () => {
  test('range() supports single-key, bounded, unbounded and empty ranges', () => {
    const machine = filled('a', 'aa', 'b', 'c')
    expect(keys(read(machine, 'a'))).toBe('a')
    expect(keys(read(machine, 'aa', '\0'))).toBe('aa b c')
    expect(keys(read(machine, 'a', 'b'))).toBe('a aa')
    expect(keys(read(machine, 'b', 'b'))).toBe('')
    expect(read(machine, 'c', 'a')).toMatchObject({ kvs: [], count: 0, more: false })
    expect(keys(read(machine, '\0', '\0'))).toBe('a aa b c')
  })

  test('keys are ordered bytewise', () => {
    const machine = filled('\xff', '\x7f', '\x80', 'Z', 'a', '\xc3\xa9')
    expect(keys(read(machine, '\0', '\0'))).toBe('Z a \x7f \x80 \xc3\xa9 \xff')
  })

  test('a single zero byte is a valid key', () => {
    const machine = filled('\0', 'a')
    expect(keys(read(machine, '\0'))).toBe('\0')
  })

  test('`limit` truncates the result and sets `more`, but does not affect `count`', () => {
    const machine = filled('a', 'b', 'c')
    expect(read(machine, 'a', 'z', { limit: 2 })).toMatchObject({ more: true, count: 3 })
    expect(keys(read(machine, 'a', 'z', { limit: 2 }))).toBe('a b')
    expect(read(machine, 'a', 'z', { limit: 3 })).toMatchObject({ more: false, count: 3 })
    expect(keys(read(machine, 'a', 'z', { limit: -1 }))).toBe('a b c')
  })

  test('count includes only the keys that exist at the requested revision', () => {
    const machine = filled('a', 'b', 'c')
    applyDelete(machine, 'b')
    expect(read(machine, 'a', 'z', { limit: 1 }).count).toBe(2)
    expect(read(machine, 'a', 'z', { limit: 1, revision: 4 }).count).toBe(3)
    expect(read(machine, 'a', 'z', { limit: 1, revision: 3 }).count).toBe(2)
  })

  test('`countOnly` returns no key-value pairs and never sets `more`', () => {
    const machine = filled('a', 'b')
    expect(read(machine, 'a', 'z', { countOnly: true, limit: 1 })).toEqual({
      type: 'range',
      kvs: [],
      more: false,
      count: 2,
      revision: 3,
    })
  })

  test('keysOnly omits values even when sorting by value', () => {
    const machine = kvStateMachine()
    applyPut(machine, 'a', '2')
    applyPut(machine, 'b', '1')
    const options = { keysOnly: true, sortTarget: 'value' } as const
    expect(pairs(read(machine, 'a', 'z', options))).toEqual(['b=', 'a='])
  })

  test('a historical read returns old data but reports the latest revision', () => {
    const machine = filled('a', 'b')
    applyPut(machine, 'a', 'new')
    applyDelete(machine, 'b')
    expect(pairs(read(machine, 'a', 'z', { revision: 3 }))).toEqual(['a=va', 'b=vb'])
    expect(pairs(read(machine, 'a', 'z', { revision: 1 }))).toEqual([])
    expect(read(machine, 'a', 'z', { revision: 2 })).toMatchObject({ revision: 5, count: 1 })
    expect(pairs(read(machine, 'a', 'z', { revision: -3 }))).toEqual(['a=new'])
  })

  test('a read at a future revision is rejected', () => {
    const machine = filled('a')
    expect(machine.range(range('a', '', { revision: 3 }))).toEqual(FUTURE)
    expect(machine.range(range('a', '', { revision: 2 })).type).toBe('range')
  })

  test('range() supports every sort target in ascending and descending order', () => {
    const machine = kvStateMachine()
    applyPut(machine, 'c', '1')
    applyPut(machine, 'a', '3')
    applyPut(machine, 'b', '2')
    applyPut(machine, 'c', '4')
    const by = (sortTarget: 'key' | 'version' | 'create' | 'mod' | 'value'): string[] =>
      (['ascend', 'descend'] as const).map((sortOrder) =>
        keys(read(machine, 'a', 'z', { sortTarget, sortOrder })),
      )
    expect(by('key')).toEqual(['a b c', 'c b a'])
    expect(by('version')).toEqual(['a b c', 'c a b'])
    expect(by('create')).toEqual(['c a b', 'b a c'])
    expect(by('mod')).toEqual(['a b c', 'c b a'])
    expect(by('value')).toEqual(['b a c', 'c a b'])
  })

  test('range() applies the limit after sorting', () => {
    const machine = filled('c', 'b', 'a')
    const options = { sortTarget: 'create', sortOrder: 'descend', limit: 1 } as const
    expect(read(machine, 'a', 'z', options)).toMatchObject({ more: true, count: 3 })
    expect(keys(read(machine, 'a', 'z', options))).toBe('a')
    expect(keys(read(machine, 'a', 'z', { sortOrder: 'descend', limit: 2 }))).toBe('c b')
  })

  test('if sortTarget is set without sortOrder, only the first `limit + 1` keys are sorted', () => {
    const machine = filled('c', 'b', 'a')
    expect(keys(read(machine, 'a', 'z', { sortTarget: 'create' }))).toBe('c b a')
    expect(keys(read(machine, 'a', 'z', { sortTarget: 'create', limit: 1 }))).toBe('b')
  })

  test('revision filters apply before the limit and do not change count', () => {
    const machine = filled('a', 'b', 'c', 'a')
    const filtered = (options: Parameters<typeof range>[2]): string =>
      keys(read(machine, 'a', 'z', options))
    expect(filtered({ minModRevision: 4 })).toBe('a c')
    expect(filtered({ maxModRevision: 4 })).toBe('b c')
    expect(filtered({ minCreateRevision: 3 })).toBe('b c')
    expect(filtered({ maxCreateRevision: 3 })).toBe('a b')
    expect(read(machine, 'a', 'z', { minModRevision: 4, limit: 1 })).toMatchObject({
      more: true,
      count: 3,
    })
    // In a leader election, each candidate uses this query to find the candidate ahead of it.
    expect(
      filtered({ maxCreateRevision: 3, sortTarget: 'create', sortOrder: 'descend', limit: 1 }),
    ).toBe('b')
  })
})

describe('put', () => {
  test('prevKv returns the previous key-value pair, or null for a new key', () => {
    const machine = kvStateMachine()
    expect(applyPut(machine, 'a', '1', { prevKv: true })).toMatchObject({ prevKv: null })
    const result = applyPut(machine, 'a', '2', { prevKv: true })
    expect(result.type === 'put' && result.prevKv).toMatchObject({
      value: bytes('1'),
      modRevision: 2,
      version: 1,
    })
  })

  test('ignoreValue and ignoreLease create a new version with the same value and lease', () => {
    const machine = filled('a')
    const options = { ignoreValue: true, ignoreLease: true }
    expect(applyPut(machine, 'a', '', options)).toMatchObject({ revision: 3 })
    expect(read(machine, 'a').kvs).toMatchObject([{ value: bytes('va'), version: 2, lease: 0n }])
  })

  test('ignoreValue and ignoreLease require an existing key', () => {
    const machine = filled('a')
    applyDelete(machine, 'a')
    expect(applyPut(machine, 'a', '', { ignoreValue: true })).toEqual(KEY_NOT_FOUND)
    expect(applyPut(machine, 'a', '', { ignoreLease: true })).toEqual(KEY_NOT_FOUND)
  })

  test('LEASE_NOT_FOUND takes precedence over KEY_NOT_FOUND', () => {
    const machine = kvStateMachine()
    expect(applyPut(machine, 'a', '', { lease: 7n })).toEqual(LEASE_NOT_FOUND)
    expect(applyPut(machine, 'a', '', { lease: 7n, ignoreValue: true })).toEqual(LEASE_NOT_FOUND)
    expect(machine.keyCount).toBe(0)
  })
})

describe('transactions', () => {
  const branch = (machine: KvStateMachine, ...args: Parameters<typeof compare>): boolean => {
    const result = machine.readTxn(txn({ compare: [compare(...args)] }))
    return result.type === 'txn' && result.succeeded
  }

  test('a transaction takes the success branch only if all comparisons are true', () => {
    const machine = filled('a')
    const yes = compare('a', 'equal', { type: 'version', value: 1 })
    const no = compare('a', 'equal', { type: 'version', value: 2 })
    expect(applyTxn(machine, {})).toMatchObject({ succeeded: true, revision: 2 })
    expect(applyTxn(machine, { compare: [yes, yes] })).toMatchObject({ succeeded: true })
    expect(applyTxn(machine, { compare: [yes, no] })).toMatchObject({ succeeded: false })
  })

  test('transactions support every comparison operator and target', () => {
    const machine = filled('x', 'a', 'a')
    const targets = [
      ['version', 2],
      ['create', 3],
      ['mod', 4],
    ] as const
    for (const [type, stored] of targets) {
      for (const value of [stored - 1, stored, stored + 1]) {
        const target = { type, value }
        expect(branch(machine, 'a', 'equal', target)).toBe(stored === value)
        expect(branch(machine, 'a', 'not-equal', target)).toBe(stored !== value)
        expect(branch(machine, 'a', 'greater', target)).toBe(stored > value)
        expect(branch(machine, 'a', 'less', target)).toBe(stored < value)
      }
    }
    expect(branch(machine, 'a', 'equal', { type: 'value', value: bytes('va') })).toBe(true)
    expect(branch(machine, 'a', 'greater', { type: 'value', value: bytes('v') })).toBe(true)
    expect(branch(machine, 'a', 'less', { type: 'value', value: bytes('\xff') })).toBe(true)
    expect(branch(machine, 'a', 'equal', { type: 'lease', value: 0n })).toBe(true)
    expect(branch(machine, 'a', 'less', { type: 'lease', value: 2n ** 62n })).toBe(true)
  })

  test('comparisons treat a missing key as having version 0 and no value', () => {
    const machine = kvStateMachine()
    for (const operator of ['equal', 'not-equal', 'greater', 'less'] as const) {
      expect(branch(machine, 'a', operator, { type: 'value', value: bytes('') })).toBe(false)
    }
    for (const type of ['version', 'create', 'mod'] as const) {
      expect(branch(machine, 'a', 'equal', { type, value: 0 })).toBe(true)
      expect(branch(machine, 'a', 'less', { type, value: 1 })).toBe(true)
      expect(branch(machine, 'a', 'greater', { type, value: 0 })).toBe(false)
    }
    expect(branch(machine, 'a', 'not-equal', { type: 'lease', value: 3n })).toBe(true)
  })

  test('a comparison on a key range must be true for every key in the range', () => {
    const machine = filled('a', 'b', 'b')
    const version = (value: number) => ({ type: 'version', value }) as const
    expect(branch(machine, 'a', 'greater', version(0), 'z')).toBe(true)
    expect(branch(machine, 'a', 'equal', version(1), 'z')).toBe(false)
    expect(branch(machine, 'a', 'greater', version(0), '\0')).toBe(true)
    expect(branch(machine, 'x', 'equal', version(0), 'z')).toBe(true)
    expect(branch(machine, 'x', 'greater', version(0), 'z')).toBe(false)
  })

  test('all writes in a transaction share one revision', () => {
    const machine = filled('x')
    applyTxn(machine, { success: [op.put('a'), op.put('b'), op.del('x')] })
    expect(machine.revision).toBe(3)
    expect(read(machine, 'a', 'c').kvs).toMatchObject([{ modRevision: 3 }, { modRevision: 3 }])
  })

  test('a transaction that modifies no keys does not advance the revision', () => {
    const machine = filled('a')
    expect(applyTxn(machine, { success: [op.del('x'), op.range('a')] })).toMatchObject({
      revision: 2,
      results: [{ revision: 2, deleted: 0 }, { revision: 2 }],
    })
    expect(applyTxn(machine, { failure: [op.put('a')] })).toMatchObject({ revision: 2 })
    expect(machine.revision).toBe(2)
  })

  test('each operation in a transaction sees the writes of earlier operations', () => {
    const machine = filled('a', 'b')
    const result = applyTxn(machine, {
      success: [
        op.range('a', 'z'),
        op.del('x'),
        op.put('c', 'new', { prevKv: true }),
        op.range('a', 'z'),
        op.range('a', 'z', { revision: 3 }),
        op.del('a'),
        op.del('x'),
        op.range('a', 'z', { countOnly: true }),
        op.txn({ success: [op.range('c'), op.put('d')] }),
      ],
    })
    expect(result).toMatchObject({
      revision: 4,
      results: [
        { type: 'range', revision: 3, count: 2 },
        { type: 'delete-range', revision: 3, deleted: 0 },
        { type: 'put', revision: 4, prevKv: null },
        { type: 'range', revision: 4, count: 3 },
        { type: 'range', revision: 4, count: 2 },
        { type: 'delete-range', revision: 4, deleted: 1 },
        { type: 'delete-range', revision: 4, deleted: 0 },
        { type: 'range', revision: 4, count: 2 },
        { type: 'txn', revision: 0, succeeded: true, results: [{ revision: 4 }, { revision: 4 }] },
      ],
    })
  })

  test("comparisons in a nested transaction do not see the outer transaction's writes", () => {
    const machine = kvStateMachine()
    const missing = compare('a', 'equal', { type: 'version', value: 0 })
    applyTxn(machine, {
      success: [
        op.put('a', 'first'),
        op.txn({ compare: [missing], success: [op.put('b', 'yes')], failure: [op.put('b', 'no')] }),
      ],
    })
    expect(pairs(read(machine, 'a', 'z'))).toEqual(['a=first', 'b=yes'])
  })

  test('a transaction writes nothing if any of its operations is invalid', () => {
    const machine = filled('a', 'b', 'c')
    applyCompact(machine, 3)
    const before = machine.hash()
    const fails = (...rest: Parameters<typeof op.txn>[0]['success'] & object): unknown =>
      applyTxn(machine, { success: [op.put('a', 'lost'), op.del('b'), ...rest] })
    expect(fails(op.range('a', '', { revision: 5 }))).toEqual(FUTURE)
    expect(fails(op.range('a', '', { revision: 2 }))).toEqual(COMPACTED)
    expect(fails(op.put('x', '', { ignoreValue: true }))).toEqual(KEY_NOT_FOUND)
    expect(fails(op.put('x', '', { lease: 1n }))).toEqual(LEASE_NOT_FOUND)
    expect(fails(op.put('x', '', { lease: 1n, ignoreValue: true }))).toEqual(KEY_NOT_FOUND)
    expect(fails(op.txn({ success: [op.range('a', '', { revision: 2 })] }))).toEqual(COMPACTED)
    const both = [op.range('a', '', { revision: 5 }), op.put('x', '', { ignoreValue: true })]
    expect(fails(...both)).toEqual(FUTURE)
    expect(machine.hash()).toBe(before)
    expect(machine.revision).toBe(4)
  })

  test('a transaction ignores errors in the branch that is not executed', () => {
    const machine = kvStateMachine()
    const failure = [op.range('a', '', { revision: 99 }), op.put('x', '', { lease: 1n })]
    expect(applyTxn(machine, { success: [op.put('a')], failure })).toMatchObject({ revision: 2 })
  })

  test('after a compaction, a transaction cannot read at a negative revision, as in etcd', () => {
    const machine = filled('a', 'b')
    const request = { success: [op.range('a', '', { revision: -1 })] }
    expect(applyTxn(machine, request)).toMatchObject({ results: [{ count: 1 }] })
    applyCompact(machine, 2)
    expect(applyTxn(machine, request)).toEqual(COMPACTED)
    expect(machine.readTxn(txn(request))).toEqual(COMPACTED)
  })

  test('readTxn accepts only read-only transactions', () => {
    const machine = filled('a', 'b')
    expect(machine.readTxn(txn({ success: [op.range('a'), op.range('b')] }))).toMatchObject({
      type: 'txn',
      succeeded: true,
      revision: 3,
      results: [{ count: 1, revision: 3 }, { count: 1 }],
    })
    expect(() => machine.readTxn(txn({ failure: [op.put('a')] }))).toThrow(TypeError)
    expect(() => machine.readTxn(txn({ success: [op.txn({})] }))).toThrow(TypeError)
  })
})

describe('compaction', () => {
  test('a new store can be compacted at revision 0, but only once', () => {
    const machine = kvStateMachine()
    expect(machine.compactRevision).toBe(-1)
    expect(applyCompact(machine, -1)).toEqual(COMPACTED)
    expect(applyCompact(machine, 0)).toEqual({ type: 'compact', revision: 1 })
    expect(applyCompact(machine, 0)).toEqual(COMPACTED)
    expect(machine.compactRevision).toBe(0)
  })

  test('compaction rejects a revision that is already compacted or in the future', () => {
    const machine = filled('a', 'b', 'c')
    expect(applyCompact(machine, 5)).toEqual(FUTURE)
    expect(applyCompact(machine, 3)).toEqual({ type: 'compact', revision: 4 })
    expect(applyCompact(machine, 3)).toEqual(COMPACTED)
    expect(applyCompact(machine, 2)).toEqual(COMPACTED)
    expect(applyCompact(machine, 4)).toEqual({ type: 'compact', revision: 4 })
  })

  test('the compacted revision is readable, but earlier revisions are not', () => {
    const machine = filled('a', 'a', 'b', 'a')
    applyCompact(machine, 3)
    expect(machine.range(range('a', '', { revision: 2 }))).toEqual(COMPACTED)
    expect(read(machine, 'a', 'z', { revision: 3 }).kvs).toMatchObject([{ version: 2 }])
    expect(keys(read(machine, 'a', 'z', { revision: 4 }))).toBe('a b')
    expect(read(machine, 'a').kvs).toMatchObject([{ version: 3, createRevision: 2 }])
  })

  test('compaction keeps the latest version of each key and drops old tombstones', () => {
    const machine = filled('a', 'a', 'b', 'c')
    applyDelete(machine, 'b')
    applyPut(machine, 'd')
    applyCompact(machine, 7)
    expect(pairs(read(machine, 'a', 'z', { revision: 7 }))).toEqual(['a=va', 'c=vc', 'd='])
    // Only three versions remain: a@3, c@5 and d@7.
    const other = kvStateMachine()
    expect(machine.sizeInUse - other.sizeInUse).toBeLessThan(250)
  })

  test("compaction preserves each key's version and create revision", () => {
    const machine = filled('a', 'a', 'a')
    applyCompact(machine, 4)
    applyPut(machine, 'a')
    expect(read(machine, 'a').kvs).toMatchObject([{ version: 4, createRevision: 2 }])
  })

  test('a key deleted before the compaction can be created again', () => {
    const machine = filled('a')
    applyDelete(machine, 'a')
    applyCompact(machine, 3)
    expect(keys(read(machine, 'a'))).toBe('')
    applyPut(machine, 'a')
    applyCompact(machine, 4)
    expect(read(machine, 'a').kvs).toMatchObject([{ version: 1, createRevision: 4 }])
  })

  test('compaction does not increment the revision', () => {
    const machine = filled('a', 'b')
    applyCompact(machine, 3)
    expect(machine.revision).toBe(3)
  })
})

describe('members', () => {
  test("members() returns each member's latest published attributes, sorted by id", () => {
    const machine = kvStateMachine()
    const publish = (id: string, name: string): unknown =>
      apply(machine, {
        type: 'publish-member',
        request: { id, name, clientUrls: [`http://${name}:2379`] },
      })
    expect(publish('b', 'two')).toEqual({ type: 'publish-member', revision: 1 })
    publish('a', 'one')
    publish('b', 'three')
    expect(machine.members().map(({ id, name }) => `${id} ${name}`)).toEqual(['a one', 'b three'])
  })
})
