import { afterEach, expect, test, vi } from 'vitest'
import { type ConnectionFlags, readClientOptions } from '../../src/client/connection.ts'
import { loadAccess } from '../../src/tools/migrate/operator/access.ts'
import { Authority } from '../support/authority.ts'

afterEach(() => void vi.useRealTimers().unstubAllEnvs().restoreAllMocks())

test('--user=NAME: does not log in if there is a client certificate', async () => {
  // Fake timers stop the polling of the certificate files with the test.
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  using authority = new Authority()
  const { certFile: cert, keyFile: key } = authority.issue()
  const readUser = async (flags: object) => (await readClientOptions(flags as ConnectionFlags)).user
  expect(await readUser({ user: 'ann:', cert, key })).toBeUndefined()
  expect(await readUser({ user: 'ann:x', cert, key })).toEqual({ name: 'ann', password: 'x' })
  expect(await readUser({ user: 'ann:' })).toEqual({ name: 'ann', password: '' })
  const url = 'https://127.0.0.1:1'
  const { from, to } = await loadAccess({ from: url, to: url, user: 'ann:', cert, key })
  expect([from?.user, to?.user]).toEqual([undefined, { name: 'ann', password: '' }])
})

test('warns about an unknown ETCDCTL_ variable, without its value', async () => {
  for (const name of ['ENDPOINT', 'ENDPOINTS', 'API', 'WRITE_OUT', 'WATCH_KEY'])
    vi.stubEnv(`ETCDCTL_${name}`, 'value')
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  await readClientOptions({} as ConnectionFlags)
  expect(write.mock.calls).toEqual([
    [
      'coracle: unrecognized environment variable ETCDCTL_ENDPOINT: did you mean ETCDCTL_ENDPOINTS?\n',
    ],
  ])
})
