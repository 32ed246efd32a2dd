import { TARGETS } from '../client/targets.ts'
import { testTables } from './suite.ts'

testTables(TARGETS.find(({ name }) => name === 'in-process')!)
