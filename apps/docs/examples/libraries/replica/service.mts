import { createServer } from 'node:http'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { defineMachine, formatMetrics, startReplica } from '@coracle/replica'

const tickets = defineMachine({
  initial: () => ({ last: 0 }),
  commands: { next: ({ state }) => ++state.last },
})

const { ADDRESS, LISTEN, SECRET, DATA, PORT } = process.env
const { MEMBERS, FOUNDERS, JOIN, ADMIN_PORT = '8081' } = process.env
if (!DATA) throw new Error('DATA is not set')
const isBootstrap = process.argv[2] === 'bootstrap'

const replica = await startReplica(tickets, {
  address: ADDRESS,
  listen: LISTEN,
  founders: (MEMBERS ?? FOUNDERS)?.split(','),
  bootstrap: isBootstrap ? 'once' : MEMBERS ? 'never' : 'auto',
  join: JOIN?.split(','),
  secret: SECRET,
  location: DATA,
  lockTimeoutMs: 30_000,
})

async function route(request: IncomingMessage, response: ServerResponse) {
  switch (request.url) {
    case '/next': {
      const idempotencyKey = request.headers['idempotency-key']?.toString()
      const ticket = await replica.commands.next(undefined, { idempotencyKey })
      return response.end(`${ticket}`)
    }
    case '/ready':
      return response.writeHead(replica.health().isReady ? 200 : 503).end()
    case '/metrics':
      response.setHeader('content-type', 'text/plain')
      return response.end(formatMetrics(replica.health()))
    default:
      return response.writeHead(404).end()
  }
}

async function administer(request: IncomingMessage, response: ServerResponse) {
  // Checking the host keeps out web pages that use DNS rebinding.
  switch (`${request.headers.host}${request.url}`) {
    case `127.0.0.1:${ADMIN_PORT}/health`:
      return response.end(JSON.stringify(await replica.fetchHealth()))
    case `127.0.0.1:${ADMIN_PORT}/backup`:
      return pipeline(replica.backup(), response)
    default:
      return response.writeHead(404).end()
  }
}

const serve = (handle: typeof administer) =>
  createServer((request, response) => {
    handle(request, response).catch((error: Error) => {
      if (!response.headersSent) response.writeHead(503).end(error.message)
    })
  })
const servers = [
  serve(route).listen(PORT),
  serve(administer).listen(Number(ADMIN_PORT), '127.0.0.1'),
]

for (const signal of ['SIGTERM', 'SIGINT'])
  process.once(signal, () => replica.close())
if (isBootstrap) await replica.close()
const failure = await replica.stopped
for (const server of servers) server.close().closeAllConnections()
// A removed member can never run again, so a supervisor must not restart it.
if (failure && Object(failure).code !== 'REMOVED') throw failure
