import { application } from '@coracle/tooling-tsup'

export default application({
  main: 'src/main.ts',
  chart: 'src/chart.ts',
  'features-member': 'src/features/member.ts',
  'groups-member': 'src/groups/member.ts',
  'replica-member': 'src/replica/member.ts',
  'tables-member': 'src/tables/member.ts',
})
