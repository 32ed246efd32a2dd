/** One shop instance, which runs a cluster member, a web server and an email worker. */
import { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { startEmbedded } from '@coracle/embedded'
import { TablesError } from '@coracle/tables'
import { fastify } from 'fastify'
import { z } from 'zod'
import { PAGE } from './page.ts'
import { Item, openShop, Purchase, SoldOut, user } from './shop.ts'

const env = z
  .object({
    DATA: z.string(),
    ADDRESS: z.string(),
    FOUNDERS: z.string(),
    SECRET: z.string(),
    ADMIN_ADDRESS: z.string(),
    MAIL_URL: z.url(),
    PORT: z.coerce.number(),
    VERSION: z.coerce.number(),
    TIMEOUT_MS: z.coerce.number(),
  })
  .parse(process.env)

const server = await startEmbedded({
  location: env.DATA,
  address: env.ADDRESS,
  founders: env.FOUNDERS.split(','),
  secret: env.SECRET,
  listenClients: [env.ADMIN_ADDRESS],
  log() {},
})
const shop = openShop(server.client, { version: env.VERSION, timeoutMs: env.TIMEOUT_MS })
const app = fastify({ forceCloseConnections: true })

app.get('/', (_, reply) => reply.type('text/html').send(PAGE))
app.get('/books', () => shop.readBooks())
app.get('/unsent', () => shop.hasUnsentMails())
app.get('/health', () => server.member.health())

app.put<{ Params: { name: string } }>('/stock/:name', async ({ params, body }) => {
  await shop.restock(params.name, Item.parse(body))
  return {}
})

// A real shop would check a session here.
app.addHook('preHandler', ({ headers }, _, next) => {
  if (headers['x-user'] === undefined) next()
  else user.run(z.email().parse(headers['x-user']), next)
})

const Headers = z.object({ 'x-user': z.string(), 'idempotency-key': z.string().min(1) })

app.post('/orders', async ({ body, headers }) => ({
  id: await shop.placeOrder(Purchase.parse(body), Headers.parse(headers)['idempotency-key']),
}))

/** Places a batch of orders and returns an ID or error code for each order. */
app.post('/order-lists', ({ body, headers }) => {
  const key = Headers.parse(headers)['idempotency-key']
  return Promise.all(
    Purchase.array()
      .parse(body)
      .map((purchase, line) =>
        shop.placeOrder(purchase, `${key} ${line}`).then(
          (id) => ({ id }),
          (error: unknown) =>
            error instanceof TablesError ? { code: error.code } : Promise.reject(error),
        ),
      ),
  )
})

app.get('/events', (_, reply) => {
  const closed = new AbortController()
  reply.raw.on('close', () => closed.abort())
  async function* events(): AsyncGenerator<string> {
    for await (const front of shop.watchFront(closed.signal)) {
      yield `data: ${JSON.stringify({ ...front, version: env.VERSION })}\n\n`
      // Throttle updates per client. The live query coalesces changes made during the delay.
      await sleep(100)
    }
  }
  return reply.type('text/event-stream').send(Readable.from(events()))
})

app.setErrorHandler((error: Error, _, reply) =>
  reply.code(toStatus(error)).send({ error: error.message }),
)

function toStatus(error: Error): number {
  if (error instanceof SoldOut) return 409
  if (error instanceof z.ZodError) return 400
  const mayRetry =
    error instanceof TablesError &&
    ['TIMEOUT', 'OUTCOME_UNKNOWN', 'BUSY', 'CLOSED'].includes(error.code)
  return mayRetry ? 503 : ((error as { statusCode?: number }).statusCode ?? 500)
}

const mailing = shop.sendMails(async (mail, id, signal) => {
  const request = {
    method: 'POST',
    headers: { 'idempotency-key': id },
    body: JSON.stringify(mail),
    signal,
  }
  const { ok, status } = await fetch(env.MAIL_URL, request)
  if (!ok) throw new Error(`the mail service answered ${status}`)
})
await app.listen({ host: '127.0.0.1', port: env.PORT })

const terminated = new Promise<null>((resolve) => process.once('SIGTERM', () => resolve(null)))
const failure = await Promise.race([terminated, server.member.stopped, mailing])
await app.close()
await shop.close()
await server.close()
// A removed member can never run again, so a supervisor must not restart it.
const isRemoved = Object(await server.member.stopped).code === 'REMOVED'
if (failure && !isRemoved) throw failure
