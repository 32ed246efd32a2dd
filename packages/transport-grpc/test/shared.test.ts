import {
  testDuplicates,
  testHostNames,
  testIpv6,
  testProxies,
  testTls,
  testUndefinedOptions,
  testWarnings,
} from '@coracle/test-transport'
import { scaled } from '@coracle/tooling-vitest/long'
import { grpcTransport } from '../src/index.ts'
import { resolveOptions } from '../src/options.ts'
import { startNode } from './nodes.ts'

testDuplicates(grpcTransport)
testTls(startNode, 'address.invalid')
testUndefinedOptions(startNode, resolveOptions)

// These suites mostly test code that both transports share, so the quick tests run them only on TCP.
if (scaled(false, true)) {
  testHostNames(startNode)
  testIpv6(startNode)
  // On Windows, `destroy` causes a reset, which could also mean that the certificate was rejected.
  testProxies(startNode, 'end')
  testWarnings(startNode)
}
