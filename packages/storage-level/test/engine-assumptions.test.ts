import { testEngineAssumptions } from './engine-assumptions.ts'

testEngineAssumptions(null)
