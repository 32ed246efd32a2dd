import { library } from '@coracle/tooling-tsup'

export default library({
  index: 'src/index.ts',
  'scenario/index': 'src/scenario/index.ts',
  world: 'src/world.ts',
})
