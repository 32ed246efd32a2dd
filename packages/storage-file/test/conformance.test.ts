import { vi } from 'vitest'
import { testConformance } from './conformance.ts'

vi.mock('node:fs/promises', { spy: true })

// Tiny segments force a rotation on almost every record. The long tests run the whole suite.
testConformance({
  quick: true,
  titles: /crash|corrupt|damage|lock|owner|reopen|restart(?!s,)/i,
  fsync: false,
  blocking: false,
  sizes: { firstBytes: 100, bytes: 500 },
})
