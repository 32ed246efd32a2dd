import { vi } from 'vitest'
import { SEGMENT_SIZES } from '../src/write-ahead-log.ts'
import { testConformance } from './conformance.ts'

vi.mock('node:fs/promises', { spy: true })

testConformance({ fsync: true, blocking: true, sizes: SEGMENT_SIZES })
