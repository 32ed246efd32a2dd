/** Fuzzes a live server over gRPC and HTTP. */
import { Agent, request } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import { codecNamed, METHODS } from '@coracle/etcd-protocol'
import { type Random, seededRandom } from '@coracle/raft-core/internal'
import { collectGarbage } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type EtcdServer, startServer } from '../../src/index.ts'
import { gatewayPaths } from '../../src/server/gateway/paths.ts'
import { rawClient, type RawClient, wireId } from '../support/harness.ts'
import { randomRequests } from '../support/random-requests.ts'

/** The number of fuzzed requests. The nightly CI run overrides it with a higher value. */
const INPUTS = Number(process.env['CORACLE_HOSTILE_INPUTS'] ?? 4_000)
const AT_ONCE = 32
/**
 * The number of requests between memory measurements. History is compacted after each batch, so
 * that it is not mistaken for a memory leak.
 */
const BATCH = 1_000
const MEBIBYTE = 2 ** 20

/**
 * Methods that are not fuzzed, because they hash passwords, block, change the membership or make
 * later writes fail.
 */
const LEFT_OUT = /Authenticate|UserAdd|UserChangePassword|AuthEnable|Lock|Campaign|MemberAdd|Follow/

const TRIED = METHODS.filter(({ method }) => !LEFT_OUT.test(method))
const UNARY = TRIED.filter((each) => !each.requestStream && !each.responseStream)
const STREAMS = TRIED.filter((each) => each.requestStream)
const PATHS = [...gatewayPaths().keys()].filter((path) =>
  UNARY.some(({ service, method }) => gatewayPaths().get(path)?.endsWith(`${service}/${method}`)),
)

let server: EtcdServer
let address: string
let client: RawClient
const agent = new Agent({ keepAlive: true, maxSockets: AT_ONCE })
beforeAll(async () => {
  server = await startServer({ listen: ['127.0.0.1:0'] })
  address = server.addresses[0] ?? ''
  client = rawClient(address)
})
afterAll(async () => {
  agent.destroy()
  client[Symbol.dispose]()
  await server[Symbol.asyncDispose]()
})

test(
  'handles fuzzed input without crashing or leaking memory',
  { timeout: 7_200_000 },
  async () => {
    const dice = seededRandom(Number(process.env['CORACLE_SEED'] ?? 1))
    const answers = { taken: 0, refused: 0 }
    const sizes: number[] = []
    for (let done = 0; done < INPUTS; done += BATCH) {
      await sendMany(dice, answers)
      sizes.push(await sizeAfterwards())
    }
    // The inputs must include both valid and malformed requests.
    expect(answers.taken).toBeGreaterThan(INPUTS / 20)
    expect(answers.refused).toBeGreaterThan(INPUTS / 20)
    // Use the first measurement as the baseline, because it includes warm-up allocations.
    expect(Math.max(...sizes)).toBeLessThan((sizes[0] ?? 0) + 64 * MEBIBYTE)
  },
)

async function sendMany(dice: Random, answers: { taken: number; refused: number }): Promise<void> {
  const requests = randomRequests(dice, true)
  let left = BATCH
  const sendOn = async (): Promise<void> => {
    while (left-- > 0) {
      const isTaken = await sendOne(dice, requests.next(100))
      if (isTaken) answers.taken += 1
      else answers.refused += 1
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, sendOn))
}

async function sendOne(
  dice: Random,
  { method, request: message }: { readonly method: string; readonly request: object },
): Promise<boolean> {
  const kind = dice(20)
  if (kind < 8) return post(oneOf(dice, PATHS), corruptedText(asJson(message), dice))
  const known = TRIED.find(({ service, method: name }) => `${service}/${name}`.endsWith(method))
  if (known === undefined) throw new Error(`no method ${method}`)
  const bytes = corrupted(codecNamed(known.requestType).encode(message), dice)
  if (kind === 8) return stream(dice, bytes)
  const to = kind < 12 || known.requestStream ? oneOf(dice, UNARY) : known
  try {
    await client.bytes(`/${to.service}/${to.method}`, bytes, { deadline: Date.now() + 10_000 })
    return true
  } catch (error) {
    // The error must have one of the expected gRPC status codes.
    expect([3, 5, 6, 7, 8, 9, 11, 12, 13, 16, 2, 14]).toContain((error as { code: number }).code)
    return false
  }
}

/** Sends bytes on a stream and disconnects soon, regardless of the result. */
async function stream(dice: Random, bytes: Uint8Array): Promise<boolean> {
  const { service, method } = oneOf(dice, STREAMS)
  using call = client.duplex(`${service}/${method}`)
  call.sendBytes(bytes)
  call.halfClose()
  // Wait briefly for a response, because grpc-js leaks calls that are cancelled before their first
  // response.
  await Promise.race([call.next().catch(() => null), setTimeout(20)])
  return true
}

function post(path: string, body: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const asking = request(`http://${address}${path}`, { method: 'POST', agent })
    asking.once('error', (error: NodeJS.ErrnoException) => {
      // Retry if the server closed an idle connection just as it was reused.
      if (asking.reusedSocket && error.code === 'ECONNRESET') resolve(post(path, body))
      else reject(error)
    })
    asking.once('response', (answer) => {
      answer.resume()
      answer.once('end', () => {
        const { statusCode = 0 } = answer
        if (statusCode === 504) reject(new Error(`${path} ${body} was not answered`))
        else resolve(statusCode === 200)
      })
    })
    asking.end(body)
  })
}

/** Compacts the history, revokes all leases, and returns the memory still in use. */
async function sizeAfterwards(): Promise<number> {
  expect(await client.call('Health/Check')).toEqual({ status: 1 })
  const { header } = await client.call('KV/Range', { key: Uint8Array.of(1) })
  const { revision } = header as { revision: number }
  // A fuzzed request may have already compacted this revision.
  await client.call('KV/Compact', { revision }).catch(() => {})
  await client.call('Maintenance/Defragment')
  const { leases = [] } = await client.call('Lease/LeaseLeases')
  for (const { ID } of leases as { ID: number | bigint }[])
    await client.call('Lease/LeaseRevoke', { ID: wireId(BigInt(ID)) }).catch(() => {})
  collectGarbage()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}

function oneOf<Item>(dice: Random, items: readonly Item[]): Item {
  return items[dice(items.length)] as Item
}

function asJson(message: object): string {
  return JSON.stringify(message, (_, value: unknown) =>
    value instanceof Uint8Array ? Buffer.from(value.subarray(0, 60)).toString('base64') : value,
  )
}

const TOKENS = ['{', '}', '[', ']', '"', ',', ':', 'null', '-', '1e99', '\\u0000', '9'.repeat(30)]

function corruptedText(text: string, dice: Random): string {
  let result = text
  for (let edits = dice(3); edits > 0; edits--) {
    const at = dice(result.length + 1)
    result = result.slice(0, at) + oneOf(dice, TOKENS) + result.slice(at + dice(6))
  }
  return result
}

function corrupted(bytes: Uint8Array, dice: Random): Uint8Array {
  const copy = [...bytes.subarray(0, 400)]
  for (let edits = dice(4); edits > 0; edits--) {
    const at = dice(copy.length + 1)
    if (dice(3) === 0) copy.splice(at, 1 + dice(4))
    else if (dice(2) === 0) copy.splice(at, 0, dice(256))
    else if (copy.length > 0) copy[Math.min(at, copy.length - 1)] = dice(256)
  }
  return Uint8Array.from(copy)
}
