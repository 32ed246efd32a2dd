import {
  testClosing,
  testDuplicates,
  testHostNames,
  testIpv6,
  testProxies,
  testTls,
  testUndefinedOptions,
  testWarnings,
} from '@coracle/test-transport'
import { grpcTransport } from '../src/index.ts'
import { resolveOptions } from '../src/options.ts'
import { startNode } from './nodes.ts'

testClosing(grpcTransport)
testDuplicates(grpcTransport)
testHostNames(startNode)
testIpv6(startNode)
// On Windows, `destroy` causes a reset, which could also mean that the certificate was rejected.
testProxies(startNode, 'end')
testTls(startNode, 'address.invalid')
testUndefinedOptions(startNode, resolveOptions)
testWarnings(startNode)
