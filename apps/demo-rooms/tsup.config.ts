import { application } from '@coracle/tooling-tsup'

export default application({ main: 'src/main.ts', member: 'src/member.ts' })
