import type { NetworkOptions } from '@coracle/etcd-client'
import { expect, onTestFinished, test, vi } from 'vitest'
import { type ConnectionFlags, readClientOptions } from '../../src/client/connection.ts'
import { loadAccess } from '../../src/tools/migrate/operator/access.ts'
import { Authority } from '../support/authority.ts'

test('the client and migrate commands reload a renewed certificate', async () => {
  // The commands poll their files until the process exits. Fake timers stop that with the test.
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  using authority = new Authority()
  const { certFile: cert, keyFile: key } = authority.issue({ commonName: 'client' })
  const url = 'https://127.0.0.1:1'
  const { from, to } = await loadAccess({
    from: url,
    to: url,
    cert,
    key,
    destCert: cert,
    destKey: key,
  })
  const clients: NetworkOptions[] = [
    from!,
    to!,
    await readClientOptions({ cert, key } as ConnectionFlags),
  ]
  const renewed = authority.issue({ commonName: 'client' })
  vi.runOnlyPendingTimers()
  for (const { tls } of clients)
    await expect.poll(() => (typeof tls === 'function' ? tls() : tls)?.cert).toContain(renewed.cert)
})
