import { setImmediate } from 'node:timers/promises'
import { codecOf } from '@coracle/etcd-protocol'
import { encodeCommand } from '@coracle/kv-state-machine'
import { collectGarbage, until } from '@coracle/tooling-test-support'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import type { DuplexCall } from '../../../src/services/call/call.ts'
import { type Encoded, joined } from '../../../src/protocol/encoded.ts'
import { createEtcdServices } from '../../../src/index.ts'
import { FakeCall } from '../../support/fake-call.ts'
import { plain, startHarness, text } from '../../support/harness.ts'

const requests = codecOf('etcdserverpb.WatchRequest')
const responses = codecOf('etcdserverpb.WatchResponse')

interface Message {
  readonly watch_id?: number
  readonly events: { readonly kv: { readonly key: string }; readonly prev_kv?: object }[]
}

// Fan-out must not copy or re-encode events per watcher.
test('shares encoded events between watchers', async () => {
  await using harness = await startHarness()
  await using services = createEtcdServices({
    node: harness.node,
    stateMachine: harness.stateMachine,
    cluster: { id: 1n },
    member: { id: 1n },
  })
  const written: Encoded[] = []
  const watch = services.rpcs.get('/etcdserverpb.Watch/Watch')
  if (watch?.kind !== 'duplex') throw new Error('there is no Watch')
  const open = (): FakeCall<object, object> => {
    const call = new FakeCall<object, object>()
    const write: DuplexCall<object, object>['write'] = (message) =>
      written.push(message as Encoded) > 0
    call.write = write
    watch.call(call)
    return call
  }
  const calls = [open(), open()]
  const wholeOf = { key: text('a'), range_end: text('z') }
  for (const call of calls)
    for (const create of [{ key: text('a') }, wholeOf, { ...wholeOf, prev_kv: true }])
      call.ask(requests.decode(requests.encode({ create_request: create })))
  const apply = (keys: readonly string[]): void => {
    const success = keys.map((key) => ({
      type: 'put' as const,
      request: { key: text(key), value: text('v') },
    }))
    const data = encodeCommand({ type: 'txn', request: { compare: [], success, failure: [] } })
    harness.stateMachine.apply([{ index: 1, term: 1, data }])
  }
  apply(['a', 'b'])
  written.length = 0
  apply(['a', 'b'])
  const shown = written.map((each) => plain(responses.decode(joined(each))) as Message)
  expect(shown.map(({ watch_id: id }) => id ?? 0)).toEqual([0, 1, 2, 0, 1, 2])
  const told = shown.map(({ events }) => ({
    keys: events.map(({ kv }) => kv.key).join(''),
    isFull: events.every((event) => 'prev_kv' in event),
  }))
  const expected = [
    { keys: 'a', isFull: false },
    { keys: 'ab', isFull: false },
    { keys: 'ab', isFull: true },
  ]
  expect(told).toEqual([...expected, ...expected])
  const events = written.flatMap((each) => (each as readonly Uint8Array[]).slice(2))
  // The ten events share four buffers: one per key with `prev_kv`, and one per key without it.
  expect(events).toHaveLength(10)
  expect(new Set(events).size).toBe(4)
})

test('writes a large transaction as one shared buffer, also if fragments are allowed', async () => {
  await using harness = await startHarness()
  const { node, stateMachine } = harness
  const parts = { node, stateMachine, cluster: { id: 1n }, member: { id: 1n } }
  await using services = createEtcdServices(parts)
  const watch = services.rpcs.get('/etcdserverpb.Watch/Watch')
  if (watch?.kind !== 'duplex') throw new Error('there is no Watch')
  const written: Encoded[] = []
  for (const fragment of [false, true, false, true]) {
    const call = new FakeCall<object, object>()
    watch.call(call)
    for (const end of 'yz') {
      const create = { key: text('a'), range_end: text(end), fragment }
      call.ask(requests.decode(requests.encode({ create_request: create })))
    }
    call.write = (message) => written.push(message as Encoded) > 0
  }
  const success = Array.from({ length: 500 }, (_, at) => ({
    type: 'put' as const,
    request: { key: text(`k${at}`), value: text('v') },
  }))
  const data = encodeCommand({ type: 'txn', request: { compare: [], success, failure: [] } })
  stateMachine.apply([{ index: 1, term: 1, data }])
  const counts = written.map(
    (each) => (plain(responses.decode(joined(each))) as Message).events.length,
  )
  expect(counts).toEqual(Array(8).fill(500))
  const buffers = written.flatMap((each) => [each].flat().filter(({ length }) => length > 500))
  expect([buffers.length, new Set(buffers).size]).toEqual([8, 1])
})

test('does not leak encoded events from short-lived watchers', LONG, async () => {
  await using harness = await startHarness()
  const { node, stateMachine, client } = harness
  const parts = { node, stateMachine, cluster: { id: 1n }, member: { id: 1n } }
  await using services = createEtcdServices(parts)
  const watch = services.rpcs.get('/etcdserverpb.Watch/Watch')
  if (watch?.kind !== 'duplex') throw new Error('there is no Watch')
  await client.call('KV/Put', { key: text('a') })
  const events: WeakRef<Uint8Array>[] = []
  const call = new FakeCall<object, object>()
  call.write = (message, taken) => {
    if (Array.isArray(message)) events.push(new WeakRef(message.at(-1) as Uint8Array))
    taken?.()
    return true
  }
  watch.call(call)
  const ask = (request: object): void => call.ask(requests.decode(requests.encode(request)))
  for (let id = 1; id <= 20; id++) {
    ask({ create_request: { key: text('a'), start_revision: stateMachine.revision, watch_id: id } })
    await until(() => events.length === id)
    ask({ cancel_request: { watch_id: id } })
  }
  await setImmediate()
  collectGarbage()
  expect(events.filter((event) => event.deref() !== undefined).length).toBeLessThan(5)
})

test('watchers of nested ranges share most encoded events of a large revision', LONG, async () => {
  await using harness = await startHarness()
  const { node, stateMachine } = harness
  const ids = { cluster: { id: 1n }, member: { id: 1n } }
  await using services = createEtcdServices({ node, stateMachine, ...ids })
  const watch = services.rpcs.get('/etcdserverpb.Watch/Watch')
  if (watch?.kind !== 'duplex') throw new Error('there is no Watch')
  const keys = Array.from({ length: 5_000 }, (_, at) => text(`k${10_000 + at}`))
  const written: Uint8Array[][] = []
  for (const key of keys.slice(0, 10)) {
    const call = new FakeCall<object, object>()
    watch.call(call)
    call.ask(requests.decode(requests.encode({ create_request: { key, range_end: text('l') } })))
    call.write = (message) => written.push(message as Uint8Array[]) > 0
  }
  const success = keys.map((key) => ({ type: 'put' as const, request: { key, value: key } }))
  const data = encodeCommand({ type: 'txn', request: { compare: [], success, failure: [] } })
  stateMachine.apply([{ index: 1, term: 1, data }])
  await until('all watchers have their events', () => written.length === 10)
  const counts = written.map((each) => responses.decode(joined(each)).events.length)
  expect(counts.toSorted((a, b) => b - a)).toEqual(keys.slice(0, 10).map((_, at) => 5_000 - at))
  const distinct = joined([...new Set(written.flat())])
  expect(distinct.length).toBeLessThan(4 * joined(written[0]!).length)
})
