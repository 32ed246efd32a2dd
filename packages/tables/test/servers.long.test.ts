import { TARGETS } from '@coracle/test-fixtures/targets'
import { describe } from 'vitest'
import { testTables } from './support/suite.ts'

for (const target of TARGETS.filter(({ name }) => name === 'Coracle' || name === 'etcd'))
  describe.runIf(target.canRun)(target.name, () => {
    testTables(() => target.start(1))
  })
