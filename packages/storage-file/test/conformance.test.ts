import { testConformance } from './conformance.ts'

// Tiny segments force a rotation on almost every record.
testConformance({ fsync: false, blocking: false, sizes: { firstBytes: 100, bytes: 500 } })
