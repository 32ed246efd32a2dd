/** The client with certificates on both sides. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { certify } from '@coracle/tooling-certificates'
import { PRODUCTS } from '@coracle/tooling-targets'
import { expect, onTestFinished, test } from 'vitest'
import { type ClientTls, Code, etcdClient } from '../src/index.ts'

function writeTemporary(content: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'coracle-tls-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const file = join(directory, 'file.pem')
  writeFileSync(file, content)
  return file
}

test.for(PRODUCTS)(
  '$name: both sides check certificates, before any write is sent',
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

    // The first connection has no certificate; a renewed one is picked up by the next.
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
