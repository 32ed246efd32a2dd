import { testConformance } from './conformance.ts'

// Nearly every record begins another segment.
testConformance({ fsync: false, blocking: false, sizes: { firstBytes: 100, bytes: 500 } })
