import { createServer, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { formatMetrics, saveBackup } from '@coracle/cluster'
import type { Store } from './store.mts'

export async function startServer(kv: Store, port: number) {
  // Load this member's copy of the keys, which needs no quorum.
  const mirror = await kv.mirror(
    { prefix: 'app/' },
    { consistency: { maxLagMs: Infinity } },
  )

  async function respond(request: IncomingMessage) {
    const { method, url = '' } = request
    if (method === 'PUT' && url.startsWith('/flags/')) {
      const { revision } = await kv.put(`app${url}`, await text(request))
      // Wait for the mirror, so that the client's next read sees this write.
      await mirror.reached(revision)
      return 'saved\n'
    }
    if (method === 'POST' && url === '/backup') {
      await saveBackup(kv.member, 'kv.backup')
      return 'saved\n'
    }
    if (method === 'GET' && url === '/metrics') {
      return formatMetrics(await kv.member.fetchHealth())
    }
    if (method === 'GET' && url === '/') {
      return JSON.stringify([...mirror.pairs.values()])
    }
    return null
  }

  const server = createServer(async (request, response) => {
    response.setHeader('content-type', 'text/plain')
    try {
      const body = await respond(request)
      response.writeHead(body === null ? 404 : 200).end(body ?? 'not found\n')
    } catch (error) {
      response.writeHead(503).end(`${error}\n`)
    }
  })
  return server.listen(port, '127.0.0.1')
}
