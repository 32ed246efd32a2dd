import { connect } from 'node:net'
import { countAllocatedBytes, freeAddresses } from '@coracle/tooling-test-support'
import * as fc from 'fast-check'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { ClusterOptions } from '../src/index.ts'
import { parseReply } from '../src/protocol/messages.ts'
import { COMMAND, startInRealTime, waitsFor } from './support.ts'

/**
 * Memory limit per request. A normal request allocates under 1 MB. A parser that trusted the test
 * input `{ length: 1e8 }` would allocate 100 MB.
 */
const MAX_ALLOCATED_BYTES = 5_000_000
const JOIN = { type: 'join', cluster: 'coracle', peer: { id: 'b', address: '127.0.0.1:1' } }

async function startAlone(options: ClusterOptions) {
  const [address = ''] = await freeAddresses(1)
  // Bootstrap takes several election timeouts, and a single voter cannot lose an election.
  const alone = { address, founders: [address], electionTicks: 2 }
  return { address, member: await startInRealTime({ ...alone, ...options }) }
}

/** Sends a raw request and returns everything received until the connection closes. */
async function send(address: string, headers: string, body: string): Promise<string> {
  const socket = connect(Number(address.split(':')[1]), '127.0.0.1')
  let received = ''
  socket.on('data', (chunk) => (received += chunk.toString()))
  // Ignore connection resets. They occur when the member rejects a request without reading its
  // body.
  socket.on('error', () => {})
  socket.write(`POST /coracle/cluster/v1 HTTP/1.1\r\nhost: member\r\n${headers}\r\n\r\n${body}`)
  await new Promise((closed) => socket.on('close', closed))
  return received
}

const post = (address: string, body: string) =>
  send(address, `content-length: ${Buffer.byteLength(body)}`, body)

const notAName = fc.oneof(
  fc.jsonValue().filter((value) => typeof value !== 'string'),
  fc.constantFrom('', 'x'.repeat(256), 'é'.repeat(128), '\ud800', { length: 1e8 }),
)
const malformed = fc.oneof(
  fc.string(),
  fc.json(),
  fc.nat(8_000).map((depth) => '['.repeat(depth) + ']'.repeat(depth)),
  fc
    .tuple(notAName, fc.nat(4))
    .map(
      ([wrong, at]) =>
        [
          { type: wrong },
          { cluster: wrong },
          { peer: wrong },
          { peer: { ...JOIN.peer, id: wrong } },
          { peer: { ...JOIN.peer, address: wrong } },
        ][at],
    )
    .map((change) => JSON.stringify({ ...JOIN, ...change })),
)

test('a malformed request gets a short 400 response and does not change the Raft log', async () => {
  const { address, member } = await startAlone({ insecure: true })
  const { lastIndex } = member.node.status()
  await fc.assert(
    fc.asyncProperty(malformed, async (body) => {
      const allocated = await countAllocatedBytes(async () => {
        const response = await post(address, body)
        expect(response).toMatch(/^HTTP\/1.1 400/)
        expect(response.length).toBeLessThan(400)
      })
      expect(allocated).toBeLessThan(MAX_ALLOCATED_BYTES)
    }),
    { seed: 1, numRuns: 200 },
  )
  expect(member.node.status().lastIndex).toBe(lastIndex)
  expect((await member.node.propose(COMMAND)).result).toBe(1)
})

test('rejects oversized requests and requests from browsers', async () => {
  const { address } = await startAlone({ insecure: true })
  expect(await send(address, 'content-length: 20000', '')).toMatch(/^HTTP\/1.1 413/)
  expect(await send(address, 'content-length: 9\r\norigin: null', '')).toMatch(/^HTTP\/1.1 403/)
  const padded = JSON.stringify(JOIN).padEnd(0x5000)
  const chunked = await send(
    address,
    'transfer-encoding: chunked',
    `5000\r\n${padded}\r\n0\r\n\r\n`,
  )
  expect(chunked).not.toContain('"member"')
})

test('a client without the secret gets no response and cannot join', async () => {
  const { address, member } = await startAlone({ secret: 's'.repeat(32) })
  expect(await post(address, JSON.stringify(JOIN))).not.toContain('HTTP')
  expect(member.node.status().membership.peers).toHaveLength(1)
})

test('rejects a server with the wrong secret even if NODE_TLS_REJECT_UNAUTHORIZED=0', async () => {
  using _ = captureWarnings(/NODE_TLS_REJECT_UNAUTHORIZED/)
  vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0')
  onTestFinished(() => void vi.unstubAllEnvs())
  // The server accepts the client's secret, but presents a certificate derived from a different
  // secret.
  const { address: stranger, member } = await startAlone({
    secret: ['x'.repeat(32), 's'.repeat(32)],
  })
  const [address = ''] = await freeAddresses(1)
  const options = { address, join: [stranger], secret: 's'.repeat(32) }
  await waitsFor(/its secret or certificates/, options, startInRealTime)
  expect(member.node.status().membership.peers).toHaveLength(1)
})

test('the error for a malformed reply identifies the invalid field', () => {
  expect(() => parseReply('{"state":"starting","from":{"id":7}}')).toThrow('reply.from.id must be')
})
