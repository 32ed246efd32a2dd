import { testConformance } from './conformance.ts'

testConformance({ isLong: true })
