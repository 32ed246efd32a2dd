import { testGroupConformance } from './conformance.ts'

testGroupConformance()
