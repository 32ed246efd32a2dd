import { testGroupConformance } from './conformance.ts'

testGroupConformance({ quick: true })
