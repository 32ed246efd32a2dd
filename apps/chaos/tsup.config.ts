import { application } from '@coracle/tooling-tsup'

export default application({
  main: 'src/main.ts',
  'embedded-service': 'src/embedded/service.ts',
  'store-service': 'src/store/service.ts',
  'groups-service': 'src/groups/service.ts',
  'soak-service': 'src/soak/service.ts',
  'soak-core-service': 'src/soak/core/service.ts',
  'soak-probe': 'src/soak/probe.ts',
})
