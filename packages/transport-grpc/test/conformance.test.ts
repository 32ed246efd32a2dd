import { networkTransportConformance } from '@coracle/raft-core/conformance'
import { vacantAddress, vacantPath } from '@coracle/test-transport'
import { certify } from '@coracle/tooling-test-support/certificates'
import { startSlowProxy } from '@coracle/tooling-test-support'
import { existsSync } from 'node:fs'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { LONG } from '@coracle/tooling-vitest/long'
import { beforeAll, test } from 'vitest'
import { grpcTransport } from '../src/index.ts'

/** These tests transfer megabytes or take seconds. */
const SLOW =
  /large batches|same sender|large message|queue is full|full queue|largest command|20 MiB|receiver is (slow|pausing)|modify snapshot chunks|backpressure|three Raft|data slowly|two peers|connection (stalls|stops delivering)/
/** These tests only wait for real keepalive timeouts, so they can wait at the same time. */
const WAITING = /connection (stalls|stops delivering)/

// Some tests of the suite pass unusable addresses, or messages that cannot be sent.
beforeAll(
  () => captureWarnings(/cannot connect to node b|cannot send a message to "b"/)[Symbol.dispose],
)

networkTransportConformance({
  reportsDown: true,
  verifiesCallers: true,
  test(name, run) {
    test(name, { ...(SLOW.test(name) && LONG), concurrent: WAITING.test(name) }, run)
  },
  unixSocketTest(name, run) {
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
