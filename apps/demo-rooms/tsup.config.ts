import { library } from '@coracle/tooling-tsup'

// The chaos test imports groups.ts, so it needs declarations.
export default library(
  { main: 'src/main.ts', member: 'src/member.ts', groups: 'src/groups.ts' },
  { platform: 'node' },
)
