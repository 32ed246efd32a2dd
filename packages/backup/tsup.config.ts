import { library } from '@coracle/tooling-tsup'

export default library({ index: 'src/index.ts', follow: 'src/follow.ts' }, { platform: 'node' })
