import { library } from '@coracle/tooling-tsup'

export default library({ index: 'src/index.ts', maintenance: 'src/maintenance.ts' })
