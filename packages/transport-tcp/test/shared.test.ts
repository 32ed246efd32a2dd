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
import { tcpTransport } from '../src/index.ts'
import { resolveOptions } from '../src/options.ts'
import { startNode } from './nodes.ts'

testClosing(tcpTransport)
testDuplicates(tcpTransport)
testHostNames(startNode)
testIpv6(startNode)
testProxies(startNode, 'destroy')
testTls(startNode, false)
testUndefinedOptions(startNode, resolveOptions)
testWarnings(startNode)
