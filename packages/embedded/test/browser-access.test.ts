import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { expect, test } from 'vitest'
import { startEmbedded } from '../src/index.ts'
import { newDirectory, QUIET } from './support.ts'

test.each([
  [{}, 403, 421],
  [{ corsOrigins: ['http://page.example'] }, 200, 421],
  [{ browserHosts: ['db.example'] }, 403, 200],
])(
  'with options %j, the client port returns HTTP %i for a cross-origin request and HTTP %i for a custom host name',
  async (options, foreign, named) => {
    const location = await newDirectory()
    await using server = await startEmbedded({
      ...QUIET,
      ...options,
      location,
      listenClients: ['127.0.0.1:0'],
    })
    const statusFor = async (headers: Record<string, string>): Promise<number | undefined> => {
      const url = `http://${server.addresses[0]}/v3/kv/range`
      const sent = request(url, { method: 'POST', headers, agent: false }).end('{"key":"YQ=="}')
      const [response] = (await once(sent, 'response')) as [IncomingMessage]
      return response.resume().statusCode
    }
    expect(await statusFor({ origin: 'http://page.example' })).toBe(foreign)
    expect(await statusFor({ origin: 'http://db.example', host: 'db.example' })).toBe(named)
    expect(await statusFor({ host: 'proxy.example' })).toBe(200)
  },
)
