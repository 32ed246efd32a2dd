import { application } from '@coracle/tooling-tsup'

export default application({
  main: 'src/main.ts',
  chart: 'src/chart.ts',
  'groups-member': 'src/groups/member.ts',
  'replica-member': 'src/replica/member.ts',
  'tables-member': 'src/tables/member.ts',
})
