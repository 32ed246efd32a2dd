import { networkTransportConformance } from '@coracle/raft-core/conformance'
import { vacantAddress, vacantPath } from '@coracle/test-transport'
import { certify } from '@coracle/tooling-test-support/certificates'
import { startSlowProxy } from '@coracle/tooling-test-support'
import { existsSync } from 'node:fs'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { beforeAll, test } from 'vitest'
import { grpcTransport } from '../src/index.ts'

/** These tests transfer megabytes or take seconds. */
const LONG =
  /large batches|same sender|large message|queue is full|full queue|largest command|20 MiB|receiver is (slow|pausing)|modify snapshot chunks|backpressure|three Raft|data slowly|two peers|connection (stalls|stops delivering)/
/** These tests only wait for real keepalive timeouts, so they can wait at the same time. */
const WAITING = /connection (stalls|stops delivering)/

export function testConformance({ isLong }: { readonly isLong: boolean }): void {
  // Some tests of the suite pass unusable addresses.
  beforeAll(() => captureWarnings(/cannot connect to node b/)[Symbol.dispose])

  networkTransportConformance({
    reportsDown: true,
    verifiesCallers: true,
    test(name, run) {
      if (LONG.test(name) === isLong) (WAITING.test(name) ? test.concurrent : test)(name, run)
    },
    unixSocketTest(name, run) {
      if (isLong) return
      test(name, (context) => {
        context.skip(process.platform === 'win32', 'Windows has no Unix socket files')
        return run()
      })
    },
    open: grpcTransport,
    vacantAddress,
    vacantPath,
    isThere: existsSync,
    certify,
    startProxy: startSlowProxy,
  })
}
