import { memoryStateFiles } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import {
  attributeCommand,
  crc32c,
  decodeCommand,
  durableKvStateMachine,
  encodeCommand,
  identityOf,
  kvStateMachine,
  ownCommand,
} from '../src/index.ts'

const key = Uint8Array.of(1)
const interval = { key, rangeEnd: new Uint8Array(0) }
const put = { key, value: key, lease: 0n }
const txn = { compare: [], success: [], failure: [] }
const comparing = (operator: string, target: object): object => ({
  ...txn,
  compare: [{ ...interval, operator, target }],
})

test.each<[string, string, unknown]>([
  ['set', 'the type of a command must be one of put', put],
  ['put', 'key must be a Uint8Array, not string', { ...put, key: 'k' }],
  ['put', 'value must be a Uint8Array, not ArrayBuffer', { ...put, value: key.buffer }],
  ['put', 'a lease must be a bigint', { ...put, lease: 0 }],
  ['delete-range', 'rangeEnd must be', { key }],
  ['txn', 'failure must be an array', { compare: [], success: [] }],
  ['txn', 'operator must be one of', comparing('==', { type: 'mod', value: 1 })],
  ['txn', 'target.value must be a number', comparing('equal', { type: 'mod', value: null })],
  ['txn', 'sortOrder must be', { ...txn, success: [{ type: 'range', request: interval }] }],
  ['compact', 'request must be an object', 5],
  ['compact', 'revision must be a number', { revision: null }],
  ['lease-revoke', 'a lease must be a bigint', { id: '7', renewal: 0 }],
  ['forget-members', 'must be an array', { ids: 'abc' }],
  [
    'alarm',
    'action must be one of',
    { action: 'activate', alarm: { memberId: 'a', type: 'corrupt' } },
  ],
  ['auth', 'must be a string', { type: 'role-add', role: 7 }],
  ['auth', 'must be one of', { type: 'add-role', role: 'r' }],
])('a malformed %s is not encoded: %s', (type, message, request) => {
  const encode = (): unknown => encodeCommand({ type, request } as never)
  expect(encode).toThrow(TypeError)
  expect(encode).toThrow(message)
})

test('a missing flag is false', () => {
  const { request } = decodeCommand(encodeCommand({ type: 'put', request: put } as never))
  expect(request).toEqual({ ...put, prevKv: false, ignoreValue: false, ignoreLease: false })
})

test.each([ownCommand, attributeCommand, decodeCommand])('%o takes an encoded command', (call) => {
  expect(() => call(key.buffer as never, { user: 'u', revision: 1 })).toThrow(
    'must be a Uint8Array',
  )
})

test('a malformed read, watch or observer is refused at the call', () => {
  const store = kvStateMachine()
  expect(() => store.range({ ...interval, key: 'k' } as never)).toThrow('key must be')
  expect(() => store.readTxn({} as never)).toThrow('compare must be')
  expect(() => store.lease(7 as never)).toThrow('must be a bigint')
  expect(() => store.followLeases({} as never)).toThrow('observer.renewed must be')
  const stream = store.watchStream({ schedule() {} })
  expect(() => stream.watch({ ...interval, startRevision: 0 } as never, {} as never)).toThrow(
    'sink.events must be',
  )
  stream.close?.()
  expect(store.watchCounts().streams).toBe(0)
})

test.each<[string, unknown]>([
  ['options must be an object', 5],
  ['deferValues must be a boolean', { deferValues: 'no' }],
  ['onFault must be a function', { onFault: console }],
  ['onCorruption must be a function', { onCorruption: 'exit' }],
  ['throttle must be a function', { throttle: 100 }],
])('a malformed option is refused at the start, not at its first use: %s', (message, options) => {
  expect(() => durableKvStateMachine(memoryStateFiles(), options as never)).toThrow(message)
})

test('text is not taken for bytes', async () => {
  expect(() => crc32c('text' as never)).toThrow('must be a Uint8Array')
  expect(() => identityOf('text' as never)).toThrow('must be a Uint8Array')
  await expect(kvStateMachine().restore(['text'] as never)).rejects.toThrow('must be a Uint8Array')
})
