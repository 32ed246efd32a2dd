import { expect, test } from 'vitest'
import { type MemoryNetwork, memoryNetwork } from '../src/index.ts'

test.each<[keyof MemoryNetwork, string, unknown[]]>([
  ['transport', 'id must be a string', [{ id: 'a' }]],
  ['cut', 'the id of a node must be a string', ['a']],
  ['partition', 'a group must be an array', ['ab', 'c']],
  ['partition', 'the id of a node must be a string', [[['a'], ['b']]]],
  ['heal', 'the id of a node must be a string', [1, 2]],
  ['delay', 'delay must be a number or', [{ minMs: '1', maxMs: '2' }]],
  ['intercept', 'rule must be a function', [null]],
])('%s throws "%s"', (method, message, values) => {
  const network = memoryNetwork()
  expect(() => Reflect.apply(network[method], network, values)).toThrow(message)
})
