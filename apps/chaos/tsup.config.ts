import { application } from '@coracle/tooling-tsup'

export default application({
  main: 'src/main.ts',
  move: 'src/move/main.ts',
  backup: 'src/archive/main.ts',
  restart: 'src/restart/main.ts',
  deploy: 'src/deploy/main.ts',
  'embedded-service': 'src/embedded/service.ts',
  'store-service': 'src/store/service.ts',
  'groups-service': 'src/groups/service.ts',
  soak: 'src/soak/main.ts',
  'soak-service': 'src/soak/service.ts',
  'soak-core-service': 'src/soak/core/service.ts',
  'soak-probe': 'src/soak/probe.ts',
})
