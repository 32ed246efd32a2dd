/** `--finish` with a host name that has several addresses. */
import dns from 'node:dns'
import { expect, onTestFinished, test, vi } from 'vitest'
import { finish } from '../../../src/tools/migrate/live/completion.ts'
import type { Target } from '../../../src/tools/migrate/live/target.ts'

/** Loopback connections never time out, so the lookup injects the socket's error. */
function finishAfter(...codes: string[]): Promise<void> {
  const errors = codes.map((code, at) => new Error(`connect ${code} 127.0.1.${at + 1}:2379`))
  const lookup = (_host: string, _options: object, respond: () => void) =>
    process.nextTick(respond, new AggregateError(errors))
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as never)
  vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => void vi.restoreAllMocks())
  const from = { endpoints: ['http://old.test:2379'], tls: undefined, user: undefined }
  const target = { enter() {}, state: async () => ({ phase: 'switched', sourceUrls: [] }) }
  return finish(target as unknown as Target, from)
}

test('a refusal does not hide that the first address timed out', async () => {
  await expect(finishAfter('ETIMEDOUT', 'ECONNREFUSED')).rejects.toThrow('may still renew leases')
})

test('finishes if the first address refuses the connection', async () => {
  await expect(finishAfter('ECONNREFUSED', 'ENETUNREACH')).resolves.toBeUndefined()
})
