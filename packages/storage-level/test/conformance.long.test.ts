import { testConformance } from './conformance.ts'

testConformance({ fsync: true })
