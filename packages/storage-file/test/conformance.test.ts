import { vi } from 'vitest'
import { testConformance } from './conformance.ts'

vi.mock('node:fs/promises', { spy: true })

// Tiny segments force a rotation on almost every record.
testConformance({
  quick: true,
  fsync: false,
  blocking: false,
  sizes: { firstBytes: 100, bytes: 500 },
})
