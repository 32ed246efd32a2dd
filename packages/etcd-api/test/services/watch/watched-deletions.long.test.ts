/** Watch events for large range deletes. */
import { codecOf } from '@coracle/etcd-protocol'
import { encodeCommand } from '@coracle/kv-state-machine'
import { systemEnvironment } from '@coracle/raft-core'
import { afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { createEtcdServices, type EtcdServices } from '../../../src/index.ts'
import * as encoding from '../../../src/protocol/key-value-encoding.ts'
import { FakeCall } from '../../support/fake-call.ts'
import { type Harness, plain, startHarness, text } from '../../support/harness.ts'

/** The number of key-value pairs encoded so far. */
let pairsMade = 0
beforeAll(() => {
  const { encodeEvents } = encoding
  const counted = vi.spyOn(encoding, 'encodeEvents').mockImplementation((events) => {
    for (const { prevKv } of events) pairsMade += prevKv === null ? 1 : 2
    return encodeEvents(events)
  })
  return () => counted.mockRestore()
})

const KEYS = 3_000
const PER_TURN = 200
const requests = codecOf('etcdserverpb.WatchRequest')
const responses = codecOf('etcdserverpb.WatchResponse')

interface Message {
  readonly watch_id?: number
  readonly fragment?: boolean
  readonly canceled?: boolean
  readonly events?: readonly { readonly kv: { readonly key: string }; readonly prev_kv?: object }[]
}

const turns: (() => void)[] = []
let harness: Harness
let services: EtcdServices

beforeEach(async () => {
  harness = await startHarness()
  let nowMs = 0
  services = createEtcdServices({
    node: harness.node,
    stateMachine: harness.stateMachine,
    cluster: { id: 1n },
    member: { id: 1n },
    limits: { maxRequestBytes: 20_000 },
    environment: {
      ...systemEnvironment(),
      schedule: (turn) => void turns.push(turn),
      // Force a yield to the event loop after each chunk.
      now: () => (nowMs += 1_000),
    },
  })
  for (let at = 0; at < KEYS; at++) {
    const request = { key: text(`k${at}`), value: text('v') }
    apply({ type: 'put', request })
  }
})
afterEach(async () => {
  turns.length = 0
  await services[Symbol.asyncDispose]()
  await harness[Symbol.asyncDispose]()
})

const ALL = { key: text('k'), range_end: text('l') }

function apply(command: Parameters<typeof encodeCommand>[0]): void {
  harness.stateMachine.apply([{ index: 1, term: 1, data: encodeCommand(command) }])
}

function deleteAll(): void {
  apply({
    type: 'delete-range',
    request: { key: ALL.key, rangeEnd: ALL.range_end, prevKv: false },
  })
}

class Client {
  readonly call = new FakeCall<object, object>()

  constructor(...creates: readonly object[]) {
    const watch = services.rpcs.get('/etcdserverpb.Watch/Watch')
    if (watch?.kind !== 'duplex') throw new Error('there is no Watch')
    watch.call(this.call)
    for (const create of creates) this.ask({ create_request: { ...ALL, ...create } })
    this.take()
  }

  ask(request: object): void {
    this.call.ask(requests.decode(requests.encode(request)))
  }

  take(): Message[] {
    return this.call
      .takeAll()
      .map((message) => plain(responses.decode(message as Uint8Array)) as Message)
  }
}

/** Runs all scheduled tasks and returns the number of pairs that each task encoded. */
async function takeTurns(): Promise<number[]> {
  const made: number[] = []
  for (let quiet = 0; quiet < 20; quiet++) {
    const turn = turns.shift()
    if (turn !== undefined) {
      const before = pairsMade
      turn()
      made.push(pairsMade - before)
      quiet = 0
    }
    await Promise.resolve()
  }
  return made
}

function keysOf(messages: readonly Message[]): string[] {
  return messages.flatMap(({ events = [] }) => events.map(({ kv }) => kv.key))
}

const expected = Array.from({ length: KEYS }, (_, at) => `k${at}`).sort()

test.each([1, 3])(
  'the events of a large delete are encoded incrementally and only once (clients: %i)',
  async (count) => {
    const clients = Array.from({ length: count }, () => new Client({}))
    const before = pairsMade
    deleteAll()
    expect(pairsMade - before).toBeLessThanOrEqual(PER_TURN)
    const made = await takeTurns()
    expect(Math.max(...made)).toBeLessThanOrEqual(PER_TURN)
    // Watchers with the same events share the encoded parts.
    expect(pairsMade - before).toBe(KEYS)
    for (const client of clients) {
      const messages = client.take()
      expect(messages).toHaveLength(1)
      expect(keysOf(messages)).toEqual(expected)
    }
  },
)

test('the events of a large delete can be sent as fragments', async () => {
  const client = new Client({ fragment: true, prev_kv: true })
  deleteAll()
  await takeTurns()
  const messages = client.take()
  expect(messages.length).toBeGreaterThan(5)
  expect(messages.map(({ fragment = false }) => fragment)).toEqual([
    ...Array.from({ length: messages.length - 1 }, () => true),
    false,
  ])
  expect(keysOf(messages)).toEqual(expected)
  expect(messages.every(({ events }) => events?.every((event) => 'prev_kv' in event))).toBe(true)
})

test('later responses do not overtake the events of a large delete', async () => {
  const client = new Client({}, {})
  deleteAll()
  expect(client.call.isPaused).toBe(true)
  client.ask({ progress_request: {} })
  client.ask({ cancel_request: { watch_id: 0 } })
  apply({ type: 'put', request: { key: text('k'), value: text('v') } })
  expect(client.take()).toEqual([])
  const messages: Message[] = []
  while (turns.length > 0) {
    await takeTurns()
    messages.push(...client.take())
  }
  expect(client.call.isPaused).toBe(false)
  const of = (id: number): Message[] => messages.filter(({ watch_id: its = 0 }) => its === id)
  expect(of(0).map(({ canceled = false }) => canceled)).toEqual([false, true])
  expect(keysOf(of(0))).toEqual(expected)
  expect(keysOf(of(1))).toEqual([...expected, 'k'])
})

test('no other response is sent between the fragments of a watch response', async () => {
  const client = new Client(
    { fragment: true, prev_kv: true },
    { key: text('a'), range_end: text('b') },
  )
  const { call } = client
  const messages: Message[] = []
  // Simulate a fast gRPC connection. Writes complete synchronously, and `resume` immediately
  // delivers the next request.
  const write = call.write.bind(call)
  call.write = (message, taken) => {
    write(message)
    messages.push(...client.take())
    taken?.()
    return true
  }
  call.resume = () => client.ask({ cancel_request: { watch_id: 1 } })
  deleteAll()
  client.ask({ create_request: { key: text('a'), watch_id: 2 } })
  await takeTurns()
  expect(keysOf(messages.slice(0, -2))).toEqual(expected)
  expect(messages.slice(-2)).toMatchObject([
    { watch_id: 2, created: true },
    { watch_id: 1, canceled: true },
  ])
})

test('stops encoding when the client disconnects', async () => {
  const client = new Client({})
  const before = pairsMade
  deleteAll()
  client.call.cancel()
  await takeTurns()
  expect(pairsMade - before).toBeLessThanOrEqual(PER_TURN)
  expect(client.take()).toEqual([])
})
