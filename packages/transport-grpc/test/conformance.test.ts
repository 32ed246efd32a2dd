import { testConformance } from './conformance.ts'

testConformance({ isLong: false })
