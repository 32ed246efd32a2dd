import { library } from '@coracle/tooling-tsup'

export default library({
  index: 'src/index.ts',
  errors: 'src/errors.ts',
  metrics: 'src/metrics.ts',
  wire: 'src/generated/wire.ts',
})
