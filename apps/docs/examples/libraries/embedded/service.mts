import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { coordination } from '@coracle/coordination'
import { startEmbedded } from '@coracle/embedded'
import { database, queue, table, TablesError } from '@coracle/tables'
import type { TransactionTables } from '@coracle/tables'

function env(name: string, fallback?: string): string {
  const value = process.env[name] ?? fallback
  if (!value) throw new Error(`${name} is not set`)
  return value
}

const { MEMBERS, FOUNDERS, JOIN } = process.env
const isBootstrap = process.argv[2] === 'bootstrap'
const server = await startEmbedded({
  address: env('ADDRESS'),
  listen: env('LISTEN', env('ADDRESS')),
  founders: (MEMBERS ?? FOUNDERS)?.split(','),
  bootstrap: isBootstrap ? 'once' : MEMBERS ? 'never' : 'auto',
  join: JOIN?.split(','),
  secret: env('SECRET'),
  location: env('DATA'),
  lockTimeoutMs: 30_000,
  listenClients: [env('CLIENTS', '127.0.0.1:2379')],
  backup: { to: env('ARCHIVE'), keyFile: process.env.KEY_FILE },
})
if (isBootstrap) {
  await server.close()
  process.exit()
}

const tables = {
  orders: table({ indexes: { byTime: { on: ['placedAt'] } } }),
  mails: queue<{ order: string }>(),
  reports: table<{ orders: number }>(),
}
const db = database(server.client, {
  prefix: 'shop/',
  tables,
  timeoutMs: 5_000, // at most the timeout of your clients
  onError: console.error,
})
server.addMetrics(db.metrics)
const working = db.work(
  'mails',
  ({ order }) => console.log(`mail for ${order}`),
  { timeoutMs: 10_000 },
)

// Keep the schedule's keys outside the database's prefix.
const { schedule } = coordination(server.client, {
  prefix: 'schedules/',
  onError: console.error,
})
const stopping = new AbortController()
const reporting = schedule(
  'report',
  {
    cron: '@hourly',
    runs: 'at-least-once',
    maxAttempts: Infinity, // later reports wait until this one succeeds
    missed: 'all',
    timeoutMs: 10_000,
    signal: stopping.signal,
  },
  ({ tick, held }) =>
    db.transaction(
      async ({ orders, reports }) => {
        const hour = { from: tick.getTime() - 3_600_000, to: tick.getTime() }
        const count = await orders.byTime.count([], hour)
        reports.put(tick.toISOString(), { orders: count })
      },
      { held },
    ),
)

function placeOrder({ orders, mails }: TransactionTables<typeof tables>) {
  const id = crypto.randomUUID()
  orders.put(id, { placedAt: Date.now() })
  mails.add({ order: id })
  return id
}

const routes = {
  'POST /orders': ({ headers }: IncomingMessage) =>
    db.transaction(placeOrder, {
      // If users log in, include the user ID in the key.
      idempotencyKey: headers['idempotency-key']?.toString() || undefined,
    }),
  'GET /orders': async () =>
    `${await db.read(({ orders }) => orders.byTime.count([]))}`,
  'GET /metrics': () => server.metrics(),
  async 'GET /ready'() {
    if (!server.member.health().isReady)
      throw new Error('the member is not ready')
    await db.ready({ signal: AbortSignal.timeout(2_000) })
    return 'ready'
  },
}
const router = new Map(Object.entries(routes))
const isRetryable = (error: unknown) =>
  error instanceof TablesError &&
  ['BUSY', 'TIMEOUT', 'CLOSED', 'OUTCOME_UNKNOWN'].includes(error.code)

async function handle(request: IncomingMessage): Promise<[number, string]> {
  const route = router.get(`${request.method} ${request.url}`)
  if (route === undefined) return [404, 'not found']
  try {
    return [200, await route(request)]
  } catch (error) {
    const isUnavailable = isRetryable(error) || request.url === '/ready'
    return [isUnavailable ? 503 : 500, String(error)]
  }
}

const web = createServer(async (request, response) => {
  const [status, text] = await handle(request)
  if (!web.listening) response.setHeader('connection', 'close')
  response.writeHead(status, { 'content-type': 'text/plain' }).end(text)
}).listen(Number(env('PORT')))

const signalled = Promise.race([
  once(process, 'SIGTERM'),
  once(process, 'SIGINT'),
]).then(() => null)
const failure = await Promise.race([
  signalled,
  server.member.stopped,
  working.catch((error: unknown) => error),
  reporting.catch((error: unknown) => error),
])
stopping.abort()
setTimeout(() => web.closeAllConnections(), 10_000).unref()
await once(web.close(), 'close')
await Promise.allSettled([reporting])
await db.close({ timeoutMs: 10_000 })
await server.close()
// A removed member can never run again, so a supervisor must not restart it.
const isRemoved = Object(await server.member.stopped).code === 'REMOVED'
if (failure && !isRemoved) throw failure
