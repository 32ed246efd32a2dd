import { library } from '@coracle/tooling-tsup'

export default library(
  {
    index: 'src/index.ts',
    'file-watcher': 'src/file-watcher.ts',
    'raft-worker': 'src/raft-worker.ts',
  },
  { platform: 'node' },
)
