/**
 * Tests and helpers that transport-tcp and transport-grpc share. The tests need Node's sockets, or cover
 * options beyond the transport contract, so they are not part of raft-core's conformance suite.
 */
export { testClosing } from './closing.ts'
export { testDuplicates } from './duplicates.ts'
export { testHostNames } from './host-names.ts'
export { testIpv6 } from './ipv6.ts'
export {
  beat,
  expectReachable,
  refusals,
  type StartNode,
  startTestNode,
  type TestNode,
  vacantAddress,
  vacantPath,
} from './nodes.ts'
export { testProxies } from './proxies.ts'
export { testTls } from './tls.ts'
export { testUndefinedOptions } from './undefined-options.ts'
export { testWarnings } from './warnings.ts'
