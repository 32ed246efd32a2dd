import { memoryStateFiles } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { crc32c } from '../src/bytes/crc32c.ts'
import { identityOf, ownCommand } from '../src/commands/command-codec.ts'
import {
  attributeCommand,
  decodeCommand,
  durableKvStateMachine,
  encodeCommand,
  kvStateMachine,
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
  ['set', 'the command type must be one of put', put],
  ['put', 'key must be a Uint8Array, not string', { ...put, key: 'k' }],
  ['put', 'value must be a Uint8Array, not ArrayBuffer', { ...put, value: key.buffer }],
  ['put', 'value must be a Uint8Array, not undefined', { key }],
  ['put', 'a lease id must be a bigint', { ...put, lease: 0 }],
  ['delete-range', 'rangeEnd must be', { key, rangeEnd: null }],
  ['txn', 'failure must be an array', { compare: [], success: [] }],
  ['txn', 'operator must be one of', comparing('==', { type: 'mod', value: 1 })],
  ['txn', 'target.value must be a number', comparing('equal', { type: 'mod', value: null })],
  [
    'txn',
    'sortOrder must be',
    { ...txn, success: [{ type: 'range', request: { key, sortOrder: 'up' } }] },
  ],
  ['compact', 'request must be an object', 5],
  ['compact', 'revision must be a number', { revision: null }],
  ['lease-revoke', 'a lease id must be a bigint', { id: '7', renewal: 0 }],
  ['forget-members', 'must be an array', { ids: 'abc' }],
  [
    'alarm',
    'action must be one of',
    { action: 'activate', alarm: { memberId: 'a', type: 'corrupt' } },
  ],
  ['auth', 'must be a string', { type: 'role-add', role: 7 }],
  ['auth', 'must be one of', { type: 'add-role', role: 'r' }],
])('encodeCommand rejects a malformed %s command with the error "%s"', (type, message, request) => {
  const encode = (): unknown => encodeCommand({ type, request } as never)
  expect(encode).toThrow(TypeError)
  expect(encode).toThrow(message)
})

test('omitted request fields default to 0, false or empty', () => {
  const target = { type: 'version', value: 0 } as const
  const encoded = encodeCommand({
    type: 'txn',
    request: {
      compare: [{ key, operator: 'equal', target }],
      success: [
        { type: 'put', request: { key, value: key } },
        { type: 'delete-range', request: { key } },
        { type: 'range', request: { key } },
        { type: 'txn', request: txn },
      ],
      failure: [],
    },
  })
  const filters = {
    minModRevision: 0,
    maxModRevision: 0,
    minCreateRevision: 0,
    maxCreateRevision: 0,
  }
  const range = { limit: 0, revision: 0, sortOrder: 'none', sortTarget: 'key', ...filters }
  expect(decodeCommand(encoded).request).toMatchObject({
    compare: [{ ...interval, operator: 'equal', target }],
    success: [
      { request: { ...put, prevKv: false, ignoreValue: false, ignoreLease: false } },
      { request: { ...interval, prevKv: false } },
      { request: { ...interval, ...range, keysOnly: false, countOnly: false } },
      { request: txn },
    ],
    failure: [],
  })
})

test('range and watch requests require only a key', () => {
  const store = kvStateMachine()
  const write = (written: Uint8Array): unknown =>
    store.apply([
      {
        index: 1,
        term: 1,
        data: encodeCommand({ type: 'put', request: { key: written, value: key } }),
      },
    ])
  write(key)
  const batches: unknown[] = []
  using stream = store.watchStream({ schedule() {} })
  stream.watch({ key }, { events: (batch) => batches.push(batch), compacted() {} })
  write(key)
  write(Uint8Array.of(1, 1))
  expect(batches).toMatchObject([{ revision: 3, events: [{ type: 'put', prevKv: null }] }])
  const found = { kvs: [{ key, value: key, version: 2 }] }
  expect(store.range({ key })).toMatchObject(found)
  expect(store.readTxn({ ...txn, success: [{ type: 'range', request: { key } }] })).toMatchObject({
    results: [found],
  })
})

test.each([ownCommand, attributeCommand, decodeCommand])(
  'the function %o rejects input that is not a Uint8Array',
  (call) => {
    expect(() => call(key.buffer as never, { user: 'u', revision: 1 })).toThrow(
      'must be a Uint8Array',
    )
  },
)

test('read, watch and subscribe methods throw synchronously on invalid arguments', () => {
  const store = kvStateMachine()
  expect(() => store.range({ ...interval, key: 'k' } as never)).toThrow('key must be')
  expect(() => store.readTxn({} as never)).toThrow('compare must be')
  expect(() => store.lease(7 as never)).toThrow('must be a bigint')
  expect(() => store.followLeases({} as never)).toThrow('observer.renewed must be')
  const stream = store.watchStream({ schedule() {} })
  expect(() => stream.watch({ key }, {} as never)).toThrow('sink.events must be')
  stream.close?.()
  expect(store.watchCounts().streams).toBe(0)
})

test.each<[string, unknown]>([
  ['options must be an object', 5],
  ['deferValues must be a boolean', { deferValues: 'no' }],
  ['onFault must be a function', { onFault: console }],
  ['onCorruption must be a function', { onCorruption: 'exit' }],
  ['throttle must be a function', { throttle: 100 }],
])('creating a state machine with an invalid option throws "%s"', (message, options) => {
  expect(() => durableKvStateMachine(memoryStateFiles(), options as never)).toThrow(message)
})

test('strings are rejected where bytes are expected', async () => {
  expect(() => crc32c('text' as never)).toThrow('must be a Uint8Array')
  expect(() => identityOf('text' as never)).toThrow('must be a Uint8Array')
  await expect(kvStateMachine().restore(['text'] as never)).rejects.toThrow('must be a Uint8Array')
})
