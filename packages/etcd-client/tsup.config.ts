import { library } from '@coracle/tooling-tsup'

export default library({ index: 'src/index.ts', carrier: 'src/carrier.ts' }, { platform: 'node' })
