import { describe } from 'vitest'
import { TARGETS } from '../client/targets.ts'
import { testTables } from './suite.ts'

for (const target of TARGETS.filter(({ name }) => name === 'Coracle' || name === 'etcd'))
  describe.runIf(target.canRun)(target.name, () => {
    testTables(() => target.start(1))
  })
