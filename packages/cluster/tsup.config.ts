import { library } from '@coracle/tooling-tsup'

export default library(
  {
    index: 'src/index.ts',
    internal: 'src/internal.ts',
    'raft-worker': 'src/raft-worker.ts',
  },
  { platform: 'node' },
)
