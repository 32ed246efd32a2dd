import { expect, test } from 'vitest'
import { checkLinearizability, keyValue, register } from '../src/index.ts'

const times = { calledAt: 0, returnedAt: 1 }
const read = { input: { type: 'read' }, output: null, ...times }

test.each<[string, unknown, unknown]>([
  ['model must have the methods', register, [read]],
  ['must return { state } or null', { ...register(), step: () => false }, [read]],
  ['history must be an array', register(), [read].values()],
  ['history[0] must have the numbers', register(), [{ ...read, returnedAt: null }]],
  [
    'no operation has an output',
    register(),
    [{ input: read.input, result: 'never written', ...times }],
  ],
  ['input.type must be one of get', keyValue(), [read]],
  ['must have the field key', keyValue(), [{ ...read, input: { type: 'get' } }]],
  ['must have the field value', register(), [{ ...read, input: { type: 'write', to: 'a' } }]],
])('throws on invalid arguments: %s', (message, model, history) => {
  const check = (): unknown => checkLinearizability(model as never, history as never)
  expect(check).toThrow(TypeError)
  expect(check).toThrow(message)
})
