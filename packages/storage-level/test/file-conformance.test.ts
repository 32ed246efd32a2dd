import { LONG } from '@coracle/tooling-vitest/long'
import { test } from 'vitest'
import { testFileConformance } from './file-conformance.ts'

/** Snapshot files do not affect the log, which conformance.test.ts covers. */
const QUICK = /^(?!three Raft nodes).*snapshot/i

testFileConformance({
  isShared: false,
  quick: true,
  test: (title, run) => test(title, QUICK.test(title) ? {} : LONG, run),
})
