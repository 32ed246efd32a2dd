/**
 * One instance of the booking service.
 *
 *     POST /hold?seat=7&customer=ada    200, or 409 if the seat is taken
 *     POST /buy?seat=7&customer=ada     200, or 409 without a hold
 *     GET /summary
 *
 * After a 503 or a lost response, clients can retry on any instance with the same Idempotency-Key
 * header.
 */
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { ReplicaError, startReplica } from '@coracle/replica'
import { levelStorage } from '@coracle/storage-level'
import { grpcTransport } from '@coracle/transport-grpc'
import { seatsV1, seatsV2 } from './seats.ts'

export interface Summary {
  readonly isLeader: boolean
  readonly version: number
  readonly sold: number
  readonly holdsGranted: number
  readonly holdsExpired: number
}

const { ADDRESS = '', FOUNDERS = '', SECRET, DATA = '', PORT, VERSION } = process.env

await using storage = levelStorage({ location: DATA })
const options = {
  address: ADDRESS,
  founders: FOUNDERS.split(','),
  secret: SECRET,
  storage,
  transport: grpcTransport,
  // Keep restarts fast by limiting the idempotency keys to load and the log entries to replay.
  idempotencyMs: 60_000,
  snapshotEntries: 1_000,
}
// The demo selects the version at runtime. A real release would hard-code its version.
await using replica = await (VERSION === '2'
  ? startReplica(seatsV2, options)
  : startReplica(seatsV1, options))

const server = createServer((request, response) => {
  answer(request).then(
    ([status, body]) => response.writeHead(status).end(JSON.stringify(body)),
    (error: Error) =>
      response.writeHead(isTransient(error) ? 503 : 400).end(JSON.stringify(error.message)),
  )
}).listen(Number(PORT), '127.0.0.1')

const failure = await Promise.race([replica.stopped, once(process, 'SIGTERM').then(() => null)])
await replica.close()
server.close().closeAllConnections()
// A removed member can never run again, so a supervisor must not restart it.
if (failure && Object(failure).code !== 'REMOVED') throw failure

async function answer({
  method,
  url = '',
  headers,
}: IncomingMessage): Promise<readonly [number, unknown]> {
  const { pathname, searchParams } = new URL(url, 'http://localhost')
  const name = pathname.slice(1)
  if (method === 'GET' && name === 'summary') return [200, await summary()]
  if (method !== 'POST' || (name !== 'hold' && name !== 'buy')) return [404, 'not found']
  const order = {
    seat: Number(searchParams.get('seat')),
    customer: searchParams.get('customer') ?? '',
  }
  if (!Number.isSafeInteger(order.seat) || order.seat < 1 || order.customer === '')
    return [400, 'a seat from 1 and a customer are required']
  const idempotencyKey = headers['idempotency-key']?.toString()
  return [(await replica.commands[name](order, { idempotencyKey })) ? 200 : 409, order]
}

async function summary(): Promise<Summary> {
  const counts = await replica.read(({ sold, holdsGranted, holdsExpired }) => ({
    sold: sold.size,
    holdsGranted,
    holdsExpired,
  }))
  const { role, version } = replica.status()
  return { ...counts, version, isLeader: role === 'leader' }
}

function isTransient(error: Error): boolean {
  return (
    error instanceof ReplicaError &&
    (error.code === 'UNAVAILABLE' || error.code === 'OUTCOME_UNKNOWN')
  )
}
