/** A watch must catch up on a multi-megabyte backlog for every transport and value size. */
import { encodeCommand } from '@coracle/kv-state-machine'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { put } from '../../support/databases.ts'
import { type Harness, startHarness, text } from '../../support/harness.ts'
import { base64, stream } from '../../support/http-client.ts'
import { webSocket } from '../../support/web-socket-client.ts'

const BACKLOG_BYTES = 6 << 20
const AS_JSON = JSON.stringify({ create_request: { key: base64('k'), start_revision: 1 } })

interface Responses extends Disposable {
  next(): Promise<Record<string, unknown>>
}

const TRANSPORTS: Record<string, (harness: Harness) => Promise<Responses>> = {
  async gRPC({ client }) {
    const watch = client.duplex('Watch/Watch')
    watch.send({ create_request: { key: text('k'), start_revision: 1 } })
    return watch
  },
  HTTP: ({ address }) => stream(address, '/v3/watch', AS_JSON),
  async 'a WebSocket'({ address }) {
    const socket = await webSocket(address, '/v3/watch')
    socket.send(AS_JSON)
    return socket
  },
}

describe.each([2_000, 16_384, 1_500_000])('with values of %i bytes', (valueBytes) => {
  const count = Math.ceil(BACKLOG_BYTES / valueBytes)
  let harness: Harness
  beforeAll(async () => {
    harness = await startHarness()
    const data = encodeCommand(put('k', 'x'.repeat(valueBytes)))
    for (let index = 1; index <= count; index++)
      harness.stateMachine.apply([{ term: 1, index, data }])
  })
  afterAll(() => harness[Symbol.asyncDispose]())

  test.for(Object.entries(TRANSPORTS))('delivers the backlog over %s', async ([, open]) => {
    using responses = await open(harness)
    const revisions: number[] = []
    while (revisions.length < count) {
      const response = await responses.next()
      const { events = [] } = (response['result'] ?? response) as {
        events?: { kv: { mod_revision: unknown } }[]
      }
      revisions.push(...events.map(({ kv }) => Number(kv.mod_revision)))
    }
    expect(revisions).toEqual(Array.from({ length: count }, (_, at) => at + 2))
  })
})
