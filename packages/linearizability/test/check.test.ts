import * as fc from 'fast-check'
import { LONG } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import {
  checkLinearizability,
  keyValue,
  type KeyValueInput,
  type KeyValueOutput,
  type Operation,
  register,
  type RegisterInput,
  type RegisterOutput,
} from '../src/index.ts'
import { isLinearizable } from './brute-force.ts'

type RegisterOperation = Operation<RegisterInput, RegisterOutput>

const LOST = Number.POSITIVE_INFINITY

function write(value: string, calledAt: number, returnedAt: number): RegisterOperation {
  return { input: { type: 'write', value }, output: null, calledAt, returnedAt }
}

function read(output: string | null, calledAt: number, returnedAt: number): RegisterOperation {
  return { input: { type: 'read' }, output, calledAt, returnedAt }
}

function cas(from: string, to: string, output: boolean, at: [number, number]): RegisterOperation {
  const [calledAt, returnedAt] = at
  return { input: { type: 'compare-and-set', from, to }, output, calledAt, returnedAt }
}

function lost(operation: RegisterOperation): RegisterOperation {
  return { ...operation, returnedAt: LOST, output: undefined }
}

function holds(...history: RegisterOperation[]): boolean | 'unknown' {
  return checkLinearizability(register(), history).linearizable
}

describe('linearizable register histories', () => {
  test('accepts an empty history', () => expect(holds()).toBe(true))

  test('accepts sequential operations', () =>
    expect(holds(write('a', 0, 1), read('a', 2, 3), write('b', 4, 5), read('b', 6, 7))).toBe(true))

  test('a read concurrent with a write returns the old value or the new one', () => {
    expect(holds(write('a', 0, 1), write('b', 2, 9), read('a', 3, 4))).toBe(true)
    expect(holds(write('a', 0, 1), write('b', 2, 9), read('b', 3, 4))).toBe(true)
  })

  test('concurrent writes take effect in either order', () => {
    expect(holds(write('a', 0, 9), write('b', 0, 9), read('a', 10, 11))).toBe(true)
    expect(holds(write('a', 0, 9), write('b', 0, 9), read('b', 10, 11))).toBe(true)
  })

  test('a write with an unknown outcome may take effect at any later time, or never', () => {
    const history = [write('a', 0, 1), lost(write('b', 2, 3)), read('a', 4, 5)]
    expect(holds(...history)).toBe(true)
    expect(holds(...history, read('b', 6, 7))).toBe(true)
  })

  test('treats a call and a return with equal timestamps as concurrent', () =>
    expect(holds(write('a', 0, 1), read(null, 1, 2))).toBe(true))

  test('accepts two conflicting compare-and-sets if only one succeeds', () =>
    expect(holds(write('a', 0, 1), cas('a', 'b', true, [2, 9]), cas('a', 'c', false, [2, 9]))).toBe(
      true,
    ))
})

describe('non-linearizable register histories', () => {
  test('rejects a read of a value that was never written', () =>
    expect(holds(read('a', 0, 1))).toBe(false))

  test('rejects a stale read after an acknowledged write', () =>
    expect(holds(write('a', 0, 1), write('b', 2, 3), read('a', 4, 5))).toBe(false))

  test('rejects non-monotonic reads', () =>
    expect(holds(write('a', 0, 1), write('b', 2, 9), read('b', 3, 4), read('a', 5, 6))).toBe(false))

  test('rejects a read that returns a value from a future write', () =>
    expect(holds(read('a', 0, 1), write('a', 2, 3))).toBe(false))

  test('rejects two conflicting compare-and-sets that both succeed', () =>
    expect(holds(write('a', 0, 1), cas('a', 'b', true, [2, 9]), cas('a', 'c', true, [2, 9]))).toBe(
      false,
    ))

  test('rejects a write with an unknown outcome that takes effect twice', () =>
    expect(
      holds(
        lost(write('b', 0, 1)),
        write('a', 2, 3),
        read('b', 4, 5),
        write('c', 6, 7),
        read('b', 8, 9),
      ),
    ).toBe(false))
})

describe('counterexample shrinking', () => {
  test('omits irrelevant operations and summarizes the prefix as an initial state', () => {
    const noise = Array.from({ length: 50 }, (_, at) => [
      write(`${at}`, at * 10, at * 10 + 2),
      read(`${at}`, at * 10 + 4, at * 10 + 6),
    ]).flat()
    const verdict = checkLinearizability(register(), [
      ...noise,
      { ...write('x', 1000, 1010), client: 1 },
      { ...write('y', 1005, 1020), client: 2 },
      { ...read('y', 1006, 1030), client: 3 },
      { ...read('49', 1025, 1026), client: 4 },
      { ...read('y', 1040, 1050), client: 3 },
    ])
    if (verdict.linearizable !== false) throw new Error('the history is not linearizable')
    expect(verdict.operations).toHaveLength(2)
    expect(verdict.explanation).toBe(
      [
        'no order of these operations explains their results:',
        '  previous state: "49"',
        '  1005..1020  write "y"  (client 2)',
        '  1025..1026  read: "49"  (client 4)',
      ].join('\n'),
    )
  })

  test('checks keys independently and reports the failing key', () => {
    const put = (
      key: string,
      value: string,
      at: number,
    ): Operation<KeyValueInput, KeyValueOutput> => ({
      input: { type: 'put', key, value },
      output: undefined,
      calledAt: at,
      returnedAt: at + 1,
    })
    const history = [
      put('good', 'a', 0),
      put('bad', 'b', 2),
      { input: { type: 'get', key: 'bad' }, output: 'a', calledAt: 4, returnedAt: 5 } as const,
    ]
    expect(checkLinearizability(keyValue(), history)).toMatchObject({
      linearizable: false,
      object: 'bad',
      operations: [{ output: 'a' }],
    })
  })
})

describe('the key-value model', () => {
  const inputs: readonly (readonly [KeyValueInput, KeyValueOutput])[] = [
    [{ type: 'get', key: 'k' }, null],
    [{ type: 'put', key: 'k', value: 'a' }, null],
    [{ type: 'append', key: 'k', value: 'b' }, 'a'],
    [{ type: 'compare-and-set', key: 'k', from: 'x', to: 'y' }, 'ab'],
    [{ type: 'get', key: 'k' }, 'ab'],
    [{ type: 'compare-and-set', key: 'k', from: 'ab', to: 'c' }, 'ab'],
    [{ type: 'delete', key: 'k' }, 'c'],
    [{ type: 'get', key: 'k' }, null],
  ]
  const history = inputs.map(([input, output], at) => ({
    input,
    output,
    calledAt: 2 * at,
    returnedAt: 2 * at + 1,
  }))

  test('every operation returns the previous value', () =>
    expect(checkLinearizability(keyValue(), history)).toEqual({ linearizable: true }))

  test.each([...history.keys()])('detects an incorrect result for operation %i', (at) => {
    const wrong = history.map((operation, index) =>
      index === at ? { ...operation, output: 'wrong' } : operation,
    )
    expect(checkLinearizability(keyValue(), wrong).linearizable).toBe(false)
  })
})

describe('limits', () => {
  test('returns unknown when the search exceeds maxSteps', LONG, () => {
    const writes = Array.from({ length: 12 }, (_, at) => write(`${at}`, 0, 9))
    const history = [...writes, read('x', 10, 11)]
    expect(checkLinearizability(register(), history, { maxSteps: 100 })).toEqual({
      linearizable: 'unknown',
      object: '',
    })
    expect(checkLinearizability(register(), history).linearizable).toBe(false)
  })

  test('checks 10,000 operations from a few clients efficiently', () => {
    const history = Array.from({ length: 10_000 }, (_, at) =>
      at % 4 === 0 ? write(`${at}`, at, at + 1.5) : read(`${at - (at % 4)}`, at, at + 1.5),
    )
    expect(holds(...history)).toBe(true)
  })

  test.each([
    [5, 4],
    [Number.NaN, 1],
    [0, Number.NaN],
    [Number.NEGATIVE_INFINITY, 0],
  ])('rejects the invalid time range %s to %s', (calledAt, returnedAt) => {
    expect(() => holds(read(null, calledAt, returnedAt))).toThrow(RangeError)
  })

  test('maxSteps must be an integer', () =>
    expect(() => checkLinearizability(register(), [], { maxSteps: 0 })).toThrow(RangeError))
})

const value = fc.constantFrom('a', 'b')

const operation = fc
  .record({
    input: fc.oneof(
      fc.record({ type: fc.constant('read' as const) }),
      fc.record({ type: fc.constant('write' as const), value }),
      fc.record({ type: fc.constant('compare-and-set' as const), from: value, to: value }),
    ),
    answer: fc.constantFrom('a', 'b', null, true, false),
    calledAt: fc.nat(12),
    takes: fc.nat(6),
    isLost: fc.boolean(),
  })
  .map(({ input, answer, calledAt, takes, isLost }): RegisterOperation => {
    const isAnswer = input.type === 'compare-and-set' ? typeof answer === 'boolean' : true
    const output = input.type === 'write' ? null : isAnswer ? answer : undefined
    return isLost
      ? { input, output: undefined, calledAt, returnedAt: LOST }
      : { input, output, calledAt, returnedAt: calledAt + takes }
  })

test('agrees with a brute-force search on small histories', () => {
  const model = register()
  fc.assert(
    fc.property(fc.array(operation, { maxLength: 7 }), (history) => {
      const verdict = checkLinearizability(model, history)
      expect(verdict.linearizable).toBe(isLinearizable(model, history))
    }),
    { numRuns: 3000 },
  )
})
