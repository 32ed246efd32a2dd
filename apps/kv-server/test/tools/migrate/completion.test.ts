/** `--finish` with a host name that has several addresses. */
import dns from 'node:dns'
import { expect, onTestFinished, test, vi } from 'vitest'
import { finish } from '../../../src/tools/migrate/live/completion.ts'
import type { Target } from '../../../src/tools/migrate/live/target.ts'

/** Loopback connections never time out, so the lookup injects the socket's error. */
function finishAfter(...reasons: string[]): Promise<void> {
  const errors = reasons.map((reason) => {
    const [, code, address] = /^(\w+) (\S+):\d+/.exec(reason)!
    return Object.assign(new Error(`connect ${reason}`), { code, address })
  })
  const lookup = (_host: string, _options: object, respond: () => void) =>
    process.nextTick(respond, new AggregateError(errors))
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as never)
  vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => void vi.restoreAllMocks())
  const from = { endpoints: ['http://old.test:2379'], tls: undefined, user: undefined }
  const target = { enter() {}, state: async () => ({ phase: 'switched', sourceUrls: [] }) }
  return finish(target as unknown as Target, from)
}

const REFUSED = 'ECONNREFUSED 127.0.1.1:2379'

test.each([
  ['ETIMEDOUT 127.0.1.2:2379', REFUSED],
  [REFUSED, 'ETIMEDOUT 127.0.1.2:2379'],
  [REFUSED, 'ENETUNREACH 127.0.1.2:2379'],
])('does not finish if only some addresses refuse the connection: %s, %s', async (...reasons) => {
  await expect(finishAfter(...reasons)).rejects.toThrow('may still renew leases')
})

test.each(['ECONNREFUSED 127.0.1.2:2379', 'EADDRNOTAVAIL ::1:2379 - Local (:::0)'])(
  'finishes if nothing listens at any address: %s',
  async (reason) => {
    await expect(finishAfter(REFUSED, reason)).resolves.toBeUndefined()
  },
)
