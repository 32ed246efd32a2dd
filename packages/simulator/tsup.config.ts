import { library } from '@coracle/tooling-tsup'

export default library({
  index: 'src/index.ts',
  world: 'src/world.ts',
  'scenario/index': 'src/scenario/index.ts',
})
