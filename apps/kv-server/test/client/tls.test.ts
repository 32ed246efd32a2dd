/** The client with certificates on both sides. */
import { type ClientTls, Code, etcdClient } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { Authority } from '../authority.ts'
import { PRODUCTS } from './targets.ts'

test.for(PRODUCTS)(
  '$name: both sides check certificates, before any write is sent',
  async (product, { skip }) => {
    skip(!product.canRun)
    using authority = new Authority()
    const { certFile, keyFile } = authority.issue()
    const { cert, key } = authority.issue({ commonName: 'app' })
    const { ca, caFile } = authority
    const flags = [
      `--cert-file=${certFile}`,
      `--key-file=${keyFile}`,
      `--trusted-ca-file=${caFile}`,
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
      [{ ca, cert, key, servername: 'another.test' }, /altnames/],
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
