import { once } from 'node:events'
import { createServer } from 'node:http2'
import type { AddressInfo, LookupFunction } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { dial } from '../src/network/dial.ts'
import { resolveNetwork } from '../src/network/options.ts'

test('the connection timeout starts after the lookup', async () => {
  const server = createServer()
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers())
  const lookup: LookupFunction = (_host, _options, respond) =>
    setImmediate(() => {
      vi.advanceTimersByTime(5_000)
      respond(null, [{ address: '127.0.0.1', family: 4 }])
    })
  const settings = resolveNetwork({
    endpoints: `slow.test:${(server.address() as AddressInfo).port}`,
  })
  const { signal } = new AbortController()
  const { session } = await dial(settings.endpoints[0]!, { lookup, reached() {} }, settings, signal)
  expect(session.destroyed).toBe(false)
  session.destroy()
})
