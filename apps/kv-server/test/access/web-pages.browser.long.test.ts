/** Tests a server with default flags against the pages of another site, in a real browser. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { hasChromium, launchChromium } from '@coracle/tooling-test-support/browser'
import { expect, test } from 'vitest'
import { startCluster, type TestMember } from '../support/members.ts'

/** Runs in a page, and returns whether it could read a key and open a watch. Then tries to delete the key. */
async function visit(address: string): Promise<readonly boolean[]> {
  const request = { method: 'POST', body: JSON.stringify({ key: btoa('key') }) }
  const text = await fetch(`http://${address}/v3/kv/range`, request).then(
    (response) => response.text(),
    String,
  )
  const socket = new WebSocket(`ws://${address}/v3/watch`)
  const isOpen = await new Promise<boolean>((resolve) => {
    socket.addEventListener('open', () => resolve(true))
    socket.addEventListener('error', () => resolve(false))
  })
  await fetch(`http://${address}/v3/kv/deleterange`, { ...request, mode: 'no-cors' })
  return [text.includes(btoa('secret')), isOpen]
}

test.runIf(hasChromium)(
  'only pages of its own origin reach the keys of a default server',
  async () => {
    await using cluster = await startCluster({ size: 1 })
    const [{ address, client }] = cluster.members as [TestMember]
    await using site = createServer((_, response) => response.end('page')).listen(0, '127.0.0.1')
    await once(site, 'listening')
    await using browser = await launchChromium()
    const page = await browser.newPage()
    // Chromium resolves this name to loopback, as it would the name of a DNS rebinding attack.
    const rebound = address.replace('127.0.0.1', 'other.localhost')

    for (const [host, target, isAllowed] of [
      [`127.0.0.1:${(site.address() as AddressInfo).port}`, address, false],
      [rebound, rebound, false],
      [address, address, true],
    ] as const) {
      await client.put('key', 'secret')
      await page.goto(`http://${host}/version`)
      expect(await page.evaluate(visit, target)).toEqual([isAllowed, isAllowed])
      expect((await client.get('key')) === null).toBe(isAllowed)
    }
  },
)
