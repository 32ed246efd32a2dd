import { bootstrapMembership, type Message } from '@coracle/raft-core'
import { encodeMessage } from '@coracle/raft-core/codec'
import { beat } from '@coracle/test-transport'
import { until } from '@coracle/tooling-test-support'
import { type Metadata, status } from '@grpc/grpc-js'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { splitBatch } from '../src/frame.ts'
import { welcomeMetadata } from '../src/handshake.ts'
import type { Bytes } from '../src/service.ts'
import { encodeChunk, encodeEnd, encodeHeld, encodeStart } from '../src/snapshot-frames.ts'
import { call, framed, hello, serve, startNode } from './nodes.ts'

const COUNT = 200
const BATCHING = welcomeMetadata('test', 'b', 1, { bulk: false, maxBatchBytes: 64 << 20 })
const RELEASE_1_0 = welcomeMetadata('test', 'b')
const meta = {
  position: { term: 1, index: 1 },
  membership: bootstrapMembership([]),
  membershipIndex: 1,
}
const OFFER = { type: 'install-snapshot', from: 'a', to: 'b', term: 1, meta } as const

async function connectTo(address: string, options = {}) {
  const a = await startNode('a', options)
  a.transport.setPeers([{ id: 'b', address }])
  await until(() => a.events.some(({ type }) => type === 'peer-connected'))
  return a.transport
}

/** Connects to a server that records the number of payloads in each gRPC message. */
async function connectToRecorder(welcome: Metadata) {
  const sizes: number[] = []
  const address = await serve((stream) => {
    stream.sendMetadata(welcome)
    stream.on('data', (batch: Bytes) => sizes.push(splitBatch(batch).length))
    stream.on('end', () => stream.end())
    if (stream.getPath().endsWith('Snapshot')) stream.write(encodeHeld({ bytes: 0, checksum: 0 }))
  })
  const total = () => sizes.reduce((sum, size) => sum + size, 0)
  return { transport: await connectTo(address), sizes, total }
}

describe.each([
  ['a server that accepts batches', BATCHING, COUNT / 10],
  ['release 1.0', RELEASE_1_0, 1],
])('sending to %s', (_, welcome, batchSize) => {
  function expectBatches(sizes: readonly number[]): void {
    if (batchSize === 1) expect(Math.max(...sizes)).toBe(1)
    else expect(Math.max(...sizes)).toBeGreaterThanOrEqual(batchSize)
  }

  test('the messages of separate callbacks in one event-loop iteration', async () => {
    const { transport, sizes, total } = await connectToRecorder(welcome)
    const send = (round: number) => setImmediate().then(() => beat(transport, round))
    await Promise.all(Array.from({ length: COUNT }, (__, round) => send(round)))
    await until(() => total() === COUNT)
    expectBatches(sizes)
  })

  test('the small chunks of a snapshot', async () => {
    const { transport, sizes, total } = await connectToRecorder(welcome)
    async function* chunks() {
      for (let at = 0; at < COUNT; at++) yield Uint8Array.of(at)
    }
    const open = async () => ({ offset: 0, chunks: chunks() })
    await transport.sendSnapshot(OFFER, open, new AbortController())
    expect(total()).toBe(COUNT + 3)
    expectBatches(sizes)
  })
})

test.each(['sender', 'receiver'])('a batch respects the maxMessageBytes of the %s', async (who) => {
  const limit = { maxMessageBytes: 1_000 }
  const b = await startNode('b', who === 'receiver' ? limit : {})
  const transport = await connectTo(b.address, who === 'sender' ? limit : {})
  for (let round = 0; round < COUNT; round++) beat(transport, round)
  await until(() => b.received.length === COUNT)
  expect(b.received).toMatchObject(Array.from({ length: COUNT }, (_, round) => ({ round })))
})

describe('receiving a batch', () => {
  const frameOf = (message: Message) => framed(encodeMessage(message))
  const timeoutNow = (term: number) => frameOf({ type: 'timeout-now', from: 'x', to: 'b', term })

  test('skips a message type of a later version', async () => {
    const b = await startNode('b')
    const batch = Buffer.concat([timeoutNow(1), framed(Uint8Array.of(99, 99)), timeoutNow(2)])
    expect(await call(b, 'messages', hello(), [batch])).toMatchObject({ code: status.OK })
    expect(b.received).toMatchObject([{ term: 1 }, { term: 2 }])
  })

  test.each([
    ['a truncated payload', timeoutNow(2).subarray(0, -1)],
    ['install-snapshot', frameOf(OFFER)],
  ])('ends the stream if it contains %s', async (_, invalid) => {
    const b = await startNode('b')
    const { code } = await call(b, 'messages', hello(), [Buffer.concat([timeoutNow(1), invalid])])
    expect([code, b.received]).toEqual([status.INVALID_ARGUMENT, []])
  })

  test('accepts all frames of a snapshot together', async () => {
    const b = await startNode('b')
    const frames = [frameOf(OFFER), encodeStart(0), encodeChunk(Uint8Array.of(7)), encodeEnd(1)]
    const { code } = await call(b, 'snapshot', hello(), [Buffer.concat(frames)])
    expect(code).toBe(status.OK)
  })
})
