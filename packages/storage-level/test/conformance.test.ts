import { testConformance } from './conformance.ts'

testConformance({ fsync: false, quick: true })
