import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startServer } from '../../src/index.ts'
import { startHarness } from '../support/harness.ts'
import { base64, http, post } from '../support/http-client.ts'
import { webSocket } from '../support/web-socket-client.ts'

type Headers = Record<string, string>

const listen = ['127.0.0.1:0']
const CHROMIUM = { 'user-agent': 'Mozilla/5.0 AppleWebKit/537.36 (KHTML, like Gecko)' }
const FIREFOX = { 'user-agent': 'Mozilla/5.0 (rv:128.0) Gecko/20100101 Firefox/128.0' }
const FOREIGN = { origin: 'http://page.example' }
const REBOUND = { ...FOREIGN, host: 'page.example' }
/** A site does not include the port, so browsers report another port of the host as `same-site`. */
const SAME_SITE = { origin: 'http://127.0.0.1:1', 'sec-fetch-site': 'same-site' }
const sameOrigin = (host: string): Headers => ({ host, origin: `http://${host}` })

let keys = 0

/** Returns the status of a put, and checks that the key was written only if the status is 200. */
async function put(address: string, headers: Headers): Promise<number> {
  const body = JSON.stringify({ key: base64(`key ${keys++}`) })
  const { status } = await http(address, '/v3/kv/put', { body, headers })
  expect('kvs' in (await post(address, '/v3/kv/range', body)).json).toBe(status === 200)
  return status
}

async function handshake(address: string, headers: Headers): Promise<string> {
  try {
    using _ = await webSocket(address, '/v3/watch', { headers })
    return 'open'
  } catch (error) {
    return String(error)
  }
}

describe('an embedded listener with default options', () => {
  let server: AsyncDisposable & { readonly addresses: readonly string[] }
  let address: string
  beforeAll(async () => {
    server = await startServer({ listen })
    address = server.addresses[0]!
  })
  afterAll(() => server[Symbol.asyncDispose]())

  test.each<[number, string, Headers]>([
    [403, 'another origin', FOREIGN],
    [403, 'another port', { origin: 'http://127.0.0.1:1' }],
    [403, 'another port, with Sec-Fetch-Site', SAME_SITE],
    [403, 'a sandboxed frame', { origin: 'null' }],
    [403, 'a form', { ...FOREIGN, 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'document' }],
    [403, 'a page behind a proxy that adds Upgrade', { ...FOREIGN, upgrade: 'websocket' }],
    [421, 'a rebound name', REBOUND],
    [421, 'a name that begins with an IP address', sameOrigin('127.0.0.1.example')],
    [200, 'the same origin through a tunnel', sameOrigin('localhost:1')],
    [200, 'the same origin over IPv6', sameOrigin('[::1]:1')],
    [200, 'the same origin behind a proxy', { ...FOREIGN, 'sec-fetch-site': 'same-origin' }],
    [200, 'Node behind a proxy', { host: 'db.example', 'sec-fetch-mode': 'cors' }],
    [200, 'PowerShell', { host: 'db.example', 'user-agent': 'Mozilla/5.0 PowerShell/7.4' }],
  ])('returns status %i for a POST from %s', async (status, _, headers) => {
    expect(await put(address, headers)).toBe(status)
  })

  test.each<[string, string, Headers]>([
    ['403', 'another origin', { ...CHROMIUM, ...FOREIGN }],
    ['403', 'another port', { ...FIREFOX, ...SAME_SITE }],
    ['403', 'a browser with a custom user agent', { ...FOREIGN, 'accept-language': 'en' }],
    ['421', 'a rebound name', { ...FIREFOX, ...REBOUND }],
    ['open', 'the same origin', { ...CHROMIUM, ...sameOrigin('localhost:1') }],
    ['open', 'a library behind a proxy that rewrites Host', FOREIGN],
    ['open', 'a library behind a proxy that preserves Host', REBOUND],
  ])(
    'WebSocket handshakes are checked for origin and host (result: %s, client: %s)',
    async (result, _, headers) => {
      expect(await handshake(address, headers)).toContain(result)
    },
  )

  test.each<[number, string, Headers]>([
    [403, 'a script element', { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'script' }],
    [
      403,
      'a script element on another port',
      { 'sec-fetch-site': 'same-site', 'sec-fetch-dest': 'script' },
    ],
    [421, 'a rebound name', { ...CHROMIUM, host: 'page.example' }],
    [200, 'a link', { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'document' }],
    [200, 'Prometheus', { host: 'db.example', 'user-agent': 'Prometheus/3.0.0' }],
  ])('returns status %i for a metrics request from %s', async (status, _, headers) => {
    expect((await http(address, '/metrics', { headers })).status).toBe(status)
  })

  test('does not serve API methods over GET', async () => {
    expect((await http(address, '/v3/maintenance/status')).status).toBeGreaterThanOrEqual(400)
  })
})

test.each([
  [{ corsOrigins: [] }, 403, 421],
  [{ corsOrigins: ['http://other.example'] }, 403, 421],
  [{ corsOrigins: [FOREIGN.origin] }, 200, 200],
  [{ corsOrigins: ['*'] }, 200, 200],
  [{ browserHosts: ['Page.example:80'] }, 403, 200],
  [{ hostWhitelist: ['127.0.0.1', 'page.example'] }, 403, 200],
  [{ hostWhitelist: ['*'] }, 403, 200],
])(
  'access options control which browser requests are allowed (options: %j, cross-origin status: %i, custom host status: %i)',
  async (options, foreign, named) => {
    await using server = await startServer({ listen, ...options })
    expect(await put(server.addresses[0]!, FOREIGN)).toBe(foreign)
    expect(await put(server.addresses[0]!, REBOUND)).toBe(named)
  },
)

test('the host whitelist has IPv6 addresses without brackets', async () => {
  await using server = await startServer({ listen, hostWhitelist: ['127.0.0.1', '::1'] })
  expect(await put(server.addresses[0]!, { host: '[::1]:2379' })).toBe(200)
})

test('an embedded server rejects a string in place of a list of origins', async () => {
  const corsOrigins = 'https://*.example' as never
  await expect(startServer({ corsOrigins })).rejects.toThrow('corsOrigins must be an array')
})

describe('etcdServer', () => {
  test.each([{}, { corsOrigins: [] }])(
    'rejects other origins and hosts with %j',
    async (options) => {
      await using harness = await startHarness({ ...options, listenMetrics: listen })
      expect(await put(harness.address, FOREIGN)).toBe(403)
      expect(await put(harness.address, REBOUND)).toBe(421)
      expect(await put(harness.address, { host: 'db.example' })).toBe(200)
      const metrics = harness.server.metricsAddresses[0]!
      expect((await http(metrics, '/metrics', { headers: REBOUND })).status).toBe(421)
    },
  )

  test('blocks origins outside corsOrigins on both the client and metrics ports', async () => {
    await using harness = await startHarness({
      corsOrigins: ['https://a.example'],
      listenMetrics: listen,
    })
    expect(await put(harness.address, FOREIGN)).toBe(403)
    expect(await put(harness.address, { origin: 'https://a.example' })).toBe(200)
    const metrics = await http(harness.server.metricsAddresses[0]!, '/metrics', {
      headers: FOREIGN,
    })
    expect(metrics.status).toBe(403)
  })

  test('requests to onHttp are subject to the Host check but not the Origin check', async () => {
    await using harness = await startHarness({
      corsOrigins: ['self'],
      browserHosts: [],
      onHttp(_, response) {
        response.writeHead(204).end()
        return true
      },
    })
    expect((await http(harness.address, '/', { headers: FOREIGN })).status).toBe(204)
    expect((await http(harness.address, '/', { headers: REBOUND })).status).toBe(421)
  })
})
