import { library } from '@coracle/tooling-tsup'

export default library({
  index: 'src/index.ts',
  protocol: 'src/protocol/index.ts',
  codec: 'src/codec/index.ts',
  checks: 'src/arguments/checks.ts',
  log: 'src/logging/log.ts',
  transport: 'src/transport/index.ts',
  groups: 'src/group-host/index.ts',
  conformance: 'src/conformance/index.ts',
  internal: 'src/internal.ts',
  'internal-node': 'src/internal-node.ts',
})
