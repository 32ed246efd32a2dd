import { networkTransportConformance } from '@coracle/raft-core/conformance'
import { certify } from '@coracle/tooling-test-support/certificates'
import { startSlowProxy } from '@coracle/tooling-test-support'
import { existsSync } from 'node:fs'
import { test } from 'vitest'
import { grpcTransport } from '../src/index.ts'
import { vacantAddress, vacantPath } from './nodes.ts'

networkTransportConformance({
  reportsDown: true,
  verifiesCallers: true,
  test,
  open: grpcTransport,
  vacantAddress,
  vacantPath,
  isThere: existsSync,
  certify,
  startProxy: startSlowProxy,
})
