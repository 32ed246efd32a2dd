/** Mutual TLS tests. */
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createSecureServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { certify } from '@coracle/tooling-test-support/certificates'
import { PRODUCTS } from '@coracle/test-fixtures/targets'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { expect, onTestFinished, test, vi } from 'vitest'
import { type ClientTls, Code, etcdClient } from '@coracle/etcd-client'

function writeTemporary(content: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'coracle-tls-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const file = join(directory, 'file.pem')
  writeFileSync(file, content)
  return file
}

test.for(PRODUCTS)(
  '$name: completes mutual TLS verification before sending a write',
  async (product, { skip }) => {
    skip(!product.canRun)
    const server = certify('server', '127.0.0.1')
    const { cert, key } = certify('app', '127.0.0.1')
    const ca = server.cert
    const flags = [
      `--cert-file=${writeTemporary(server.cert)}`,
      `--key-file=${writeTemporary(server.key)}`,
      `--trusted-ca-file=${writeTemporary(ca + cert)}`,
      '--client-cert-auth',
    ]
    await using cluster = await product.start({ size: 1, flags, secure: { clients: true } })
    const endpoints = cluster.members[0]!.address
    const patient = {
      endpoints,
      timeoutMs: 30_000,
      connectTimeoutMs: 30_000,
      keepaliveTimeoutMs: 30_000,
    }

    // The first connection has no client certificate. The next connection uses the rotated
    // certificate.
    const renewals: ClientTls[] = [{ ca }]
    await using etcd = etcdClient({ ...patient, tls: () => renewals.pop() ?? { ca, cert, key } })
    await etcd.put('k', Buffer.alloc(1_500_000))

    const refusals: [ClientTls | undefined, RegExp][] = [
      [{ ca }, /certificate/],
      [{ cert, key }, /certificate/],
      [{ ca, cert, key, servername: 'another.test' }, /another\.test\. is not/],
      [undefined, /TLS/],
    ]
    for (const [tls, reason] of refusals) {
      await using refused = etcdClient({ ...patient, tls, waitForReady: false })
      await expect(refused.put('k', '')).rejects.toMatchObject({
        code: Code.UNAVAILABLE,
        outcome: 'not-applied',
        message: expect.stringMatching(reason),
      })
    }
    expect((await etcd.get('k'))?.value).toHaveLength(1_500_000)
  },
)

test('ignores NODE_TLS_REJECT_UNAUTHORIZED=0 when a CA is configured', async () => {
  using _ = captureWarnings(/NODE_TLS_REJECT_UNAUTHORIZED/)
  vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0')
  onTestFinished(() => void vi.unstubAllEnvs())
  const stranger = createSecureServer(certify('stranger', '127.0.0.1'))
  stranger.on('stream', (stream) =>
    stream.respond({ 'grpc-status': '7', 'grpc-message': 'reached' }, { endStream: true }),
  )
  await once(stranger.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void stranger.close())
  const endpoints = `127.0.0.1:${(stranger.address() as AddressInfo).port}`
  const ca = certify('server', '127.0.0.1').cert
  const cases: [ClientTls, string][] = [
    [{ ca }, 'certificate'],
    [{ ca, rejectUnauthorized: false }, 'reached'],
    [{}, 'reached'],
  ]
  for (const [tls, message] of cases) {
    await using etcd = etcdClient({ endpoints, tls, waitForReady: false })
    await expect(etcd.get('k')).rejects.toThrow(message)
  }
})
