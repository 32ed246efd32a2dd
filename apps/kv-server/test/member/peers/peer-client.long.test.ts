/** Tests requests to a peer that has multiple URLs. */
import { spawn } from 'node:child_process'
import dns from 'node:dns'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { freePorts } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { fetchClusterView, forwardCall } from '../../../src/member/peers/peer-client.ts'

let asked = 0
const leader = createServer((_request, response) => {
  asked += 1
  response.end('done')
})
const silent = createServer((_request, response) => {
  asked += 1
  response.destroy()
})
const urlOf = (server: typeof leader): string =>
  `http://127.0.0.1:${(server.address() as AddressInfo).port}`

beforeAll(async () => {
  for (const server of [leader, silent]) await once(server.listen(0, '127.0.0.1'), 'listening')
})
afterAll(() => {
  for (const server of [leader, silent]) server.close()
})

function forwardTo(urls: readonly string[], timeoutMs = 50_000): ReturnType<typeof forwardCall> {
  const call = { leader: { id: 'a', address: urls.join(',') }, path: '/x/Y' }
  const options = { clusterId: '1', timeoutMs, tls: null }
  return forwardCall({ ...call, request: new Uint8Array(1) }, options)
}

/**
 * Returns a port where connection attempts hang, as if packets were dropped. The listening process
 * is suspended and its accept backlog is filled.
 */
async function unresponsivePort(): Promise<{ readonly port: number } & Disposable> {
  const listen = `require('node:net').createServer()
    .listen({ port: 0, host: '127.0.0.1', backlog: 1 }, function () { console.log(this.address().port) })`
  const listener = spawn(process.execPath, ['-e', listen], { stdio: ['ignore', 'pipe', 'inherit'] })
  const port = Number(String(await once(listener.stdout, 'data')))
  listener.kill('SIGSTOP')
  const line = Array.from({ length: 4 }, () => connect(port, '127.0.0.1').on('error', () => {}))
  return {
    port,
    [Symbol.dispose]() {
      for (const socket of line) socket.destroy()
      listener.kill('SIGKILL')
    },
  }
}

test('tries the next URL if a connection is refused or dropped', async ({ skip }) => {
  skip(process.platform !== 'linux', 'only Linux ignores connections when a backlog is full')
  const [port] = await freePorts(1)
  using deaf = await unresponsivePort()
  const done = { response: new TextEncoder().encode('done') }
  for (const dead of [`http://127.0.0.1:${port}`, 'unix:///no/such.sock'])
    expect(await forwardTo([dead, urlOf(leader)])).toEqual(done)
  // The unresponsive URL consumes half of the timeout.
  expect(await forwardTo([`http://127.0.0.1:${deaf.port}`, urlOf(leader)], 2_000)).toEqual(done)
  expect(await forwardTo([`http://127.0.0.1:${port}`])).toBeNull()
})

test('the handshake timeout starts after the DNS lookup', async () => {
  const lookup = vi.spyOn(dns, 'lookup').mockImplementation(((
    _host: string,
    _options: object,
    done: Function,
  ) => {
    setImmediate(() => {
      vi.advanceTimersByTime(1_200)
      done(null, [{ address: '127.0.0.1', family: 4 }])
    })
  }) as never)
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => {
    vi.useRealTimers()
    lookup.mockRestore()
  })
  const url = urlOf(leader).replace('127.0.0.1', 'slow.test')
  const options = { timeoutMs: 50_000, handshakeTimeoutMs: 1_000, tls: null }
  await expect(fetchClusterView([url], options)).rejects.toThrow(
    `${url}: responded with status 200`,
  )
})

test('reports why each URL did not return a member list', async ({ skip }) => {
  skip(process.platform !== 'linux', 'only Linux ignores connections when a backlog is full')
  const [port] = await freePorts(1)
  using deaf = await unresponsivePort()
  const urls = [`http://127.0.0.1:${port}`, `http://localhost:${deaf.port}`]
  const options = { timeoutMs: 50_000, handshakeTimeoutMs: 500, tls: null }
  await expect(fetchClusterView(urls, options)).rejects.toThrow(
    `${urls[0]}: connect ECONNREFUSED 127.0.0.1:${port}; ${urls[1]}: connecting to ${urls[1]} timed out`,
  )
})

test('does not retry if the first attempt may have taken effect', async () => {
  asked = 0
  await expect(forwardTo([urlOf(silent), urlOf(leader)])).rejects.toThrow('socket hang up')
  expect(asked).toBe(1)
})

test('queues requests above the concurrency limit', async () => {
  const held: (() => void)[] = []
  let most = 0
  const busy = createServer((_request, response) => {
    held.push(() => response.end('done'))
    most = Math.max(most, held.length)
    // Delay the response so that all concurrent requests have time to arrive.
    setTimeout(() => held.shift()?.(), 20)
  })
  await once(busy.listen(0, '127.0.0.1'), 'listening')
  const answers = await Promise.all(Array.from({ length: 100 }, () => forwardTo([urlOf(busy)])))
  busy.close()
  expect(answers.every((answer) => answer !== null && 'response' in answer)).toBe(true)
  expect(most).toBeLessThanOrEqual(32)
})
