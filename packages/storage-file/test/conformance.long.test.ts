import { SEGMENT_SIZES } from '../src/write-ahead-log.ts'
import { testConformance } from './conformance.ts'

testConformance({ fsync: true, blocking: true, sizes: SEGMENT_SIZES })
