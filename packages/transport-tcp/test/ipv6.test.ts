import { X509Certificate } from 'node:crypto'
import { outboundTls } from '@coracle/raft-core/internal/node'
import {
  certify,
  IPV6_MATCHES,
  withoutIPv6Matching,
} from '@coracle/tooling-test-support/certificates'
import { expect, test } from 'vitest'
import type { TlsMaterial } from '../src/index.ts'

test.for(IPV6_MATCHES)(
  'a certificate for %s matches the host %s: %s',
  ([address, host, matches]) => {
    using _ = withoutIPv6Matching()
    const certificate = new X509Certificate(certify(host, address).cert).toLegacyObject()
    expect(outboundTls<TlsMaterial>({}).checkServerIdentity(host, certificate) === undefined).toBe(
      matches,
    )
  },
)
