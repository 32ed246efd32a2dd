/** `--finish` checks every address of the old cluster's host name. */
import dns from 'node:dns'
import { once } from 'node:events'
import {
  type AddressInfo,
  createServer,
  getDefaultAutoSelectFamilyAttemptTimeout,
  setDefaultAutoSelectFamilyAttemptTimeout,
} from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { finish } from '../../../src/tools/migrate/live/completion.ts'
import type { Target } from '../../../src/tools/migrate/live/target.ts'

const ADDRESSES = [
  { address: '127.0.0.1', family: 4 },
  { address: '::1', family: 6 },
]

/** The old member listens on the first address only, and closes every connection. */
async function startMigration() {
  const member = createServer((socket) =>
    socket
      .on('error', () => {})
      .resume()
      .end(),
  )
  await once(member.listen(0, '127.0.0.1'), 'listening')
  const endpoints = [`http://old.test:${(member.address() as AddressInfo).port}`]
  const lookup = (_host: string, _options: object, respond: () => void) =>
    process.nextTick(respond, null, ADDRESSES)
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as never)
  vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  // On a busy machine, Node.js would otherwise give up on the first address after 250 ms.
  const attemptMs = getDefaultAutoSelectFamilyAttemptTimeout()
  setDefaultAutoSelectFamilyAttemptTimeout(60_000)
  onTestFinished(() => {
    setDefaultAutoSelectFamilyAttemptTimeout(attemptMs)
    vi.restoreAllMocks()
    member.close()
  })
  const from = { endpoints, tls: undefined, user: undefined }
  const enter = vi.fn()
  const target = { enter, state: async () => ({ phase: 'switched', sourceUrls: [] }) }
  return { member, enter, run: () => finish(target as unknown as Target, from) }
}

test('does not finish if only some addresses refuse the connection', async () => {
  const { enter, run } = await startMigration()
  await expect(run()).rejects.toThrow('the old cluster may still renew leases')
  expect(enter).not.toHaveBeenCalled()
})

test('finishes if nothing listens at any address', async () => {
  const { member, enter, run } = await startMigration()
  await once(member.close(), 'close')
  await run()
  expect(enter).toHaveBeenCalledWith('finished', expect.anything())
})
