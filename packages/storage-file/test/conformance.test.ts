import { LONG } from '@coracle/tooling-vitest/long'
import { test, vi } from 'vitest'
import { testConformance } from './conformance.ts'

vi.mock('node:fs/promises', { spy: true })

const QUICK = /crash|corrupt|damage|lock|owner|reopen|restart(?!s,)/i

// Tiny segments force a rotation on almost every record.
testConformance({
  quick: true,
  test: (title, run) => test(title, QUICK.test(title) ? {} : LONG, run),
  fsync: false,
  blocking: false,
  sizes: { firstBytes: 100, bytes: 500 },
})
