/** Every gateway route must reject malformed bodies cheaply. */
import { type FieldSchema, METHODS } from '@coracle/etcd-protocol'
import { enumOf, fieldsOf } from '@coracle/etcd-protocol/internal'
import { COSTLY_JSON, countAllocatedBytes } from '@coracle/tooling-test-support'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { gatewayPaths } from '../../src/server/gateway/paths.ts'
import { type Guarded, startWithAuth } from '../support/guarded.ts'
import { post } from '../support/http-client.ts'
import { webSocket } from '../support/web-socket-client.ts'

const SEED = Number(process.env['CORACLE_SEED'] ?? 1)
const RUNS = Number(process.env['CORACLE_MALFORMED_RUNS'] ?? 3)
const LENGTH = 1_500_000
/**
 * The allocation limit for a rejected request. Just receiving a body allocates up to 10 times its
 * size, and parsing it would allocate about 20 times more. Staying under this limit shows that the
 * body was not parsed.
 */
const MAX_ALLOCATED_BYTES = 15 * LENGTH
const INVALID_ARGUMENT = 3

const COSTLY = new Map(Object.entries(COSTLY_JSON).map(([what, make]) => [what, make(LENGTH)]))

let server: Guarded
beforeAll(async () => {
  server = await startWithAuth()
})
afterAll(() => server[Symbol.asyncDispose]())

function kindOf({ type, repeated }: FieldSchema): string {
  if (repeated) return 'array'
  if (type === 'bool') return 'boolean'
  return type.includes('.') && enumOf(type) === null ? 'object' : 'scalar'
}

/** Whether the value has the expected JSON type. */
function isOfKind(kind: string, value: unknown): boolean {
  if (value === null) return true
  if (Array.isArray(value)) return kind === 'array'
  return kind === (['string', 'number'].includes(typeof value) ? 'scalar' : typeof value)
}

/**
 * Generates invalid requests. Either one field or the whole body has the wrong type or is expensive
 * to parse. Expensive values are represented by their key in `COSTLY`.
 */
function malformed(requestType: string) {
  const places = [
    { name: null, kind: 'object' },
    ...fieldsOf(requestType).map((field) => ({ name: field.name, kind: kindOf(field) })),
  ]
  return fc.constantFrom(...places).chain(({ name, kind }) => {
    const wrong = fc.jsonValue({ maxDepth: 2 }).filter((value) => !isOfKind(kind, value))
    const costly = [...COSTLY.keys()].filter((what) => kind !== 'object' || !/length/.test(what))
    const value = fc.oneof(
      wrong.map((each) => JSON.stringify(each)),
      fc.constantFrom(...costly),
    )
    return fc.record({ name: fc.constant(name), value, isSignedIn: fc.boolean() })
  })
}

async function expectRefusal(ask: () => Promise<Record<string, unknown>>): Promise<void> {
  const refused = async () => expect(await ask()).toMatchObject({ code: INVALID_ARGUMENT })
  expect(await countAllocatedBytes(refused)).toBeLessThan(MAX_ALLOCATED_BYTES)
}

test.each([...gatewayPaths()].map(([path, rpc], at) => ({ path, rpc, seed: SEED + at })))(
  'rejects malformed bodies at $path',
  async ({ path, rpc, seed }) => {
    const { requestType } = METHODS.find(({ service, method }) => rpc === `/${service}/${method}`)!
    const isRefused = fc.asyncProperty(malformed(requestType), ({ name, value, isSignedIn }) => {
      const text = COSTLY.get(value) ?? value
      const body = name === null ? text : `{"${name}":${text}}`
      const headers = isSignedIn ? { authorization: server.tokens.root } : {}
      return expectRefusal(async () => (await post(server.address, path, body, headers)).json)
    })
    await fc.assert(isRefused, { seed, numRuns: RUNS, endOnFailure: true })
  },
)

test.each([...COSTLY.keys()])('rejects %s in a transaction sent by root', (what) => {
  const body = `{"success":${COSTLY.get(what)}}`
  const headers = { authorization: server.tokens.root }
  return expectRefusal(async () => (await post(server.address, '/v3/kv/txn', body, headers)).json)
})

test('rejects a WebSocket message containing too many requests', () =>
  expectRefusal(async () => {
    const protocols = ['Bearer', server.tokens.root]
    using socket = await webSocket(server.address, '/v3/lease/keepalive', { protocols })
    socket.send('{}'.repeat(LENGTH / 2))
    return await socket.next()
  }))
