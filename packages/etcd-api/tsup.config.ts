import { cp } from 'node:fs/promises'
import { library } from '@coracle/tooling-tsup'

export default library(
  { index: 'src/index.ts', protocol: 'src/protocol/index.ts' },
  {
    platform: 'node',
    // Programs load the schema from this package's folder, too.
    onSuccess: () => cp('../etcd-protocol/proto', 'proto', { recursive: true }),
  },
)
