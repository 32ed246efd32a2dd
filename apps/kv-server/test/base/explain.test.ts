import { StorageError } from '@coracle/raft-core'
import { corruptionError, lostDataError } from '@coracle/raft-core/internal'
import { expect, test } from 'vitest'
import { explain } from '../../src/base/log/explain.ts'
import { withoutAdvice } from '../../src/tools/snapshot/stopped-log.ts'

test.each([corruptionError('data', 'a checksum is wrong'), lostDataError('data')])(
  "the server replaces the library's advice: $problem",
  (error) => {
    expect(error.message).toBe(`${error.problem}; ${error.advice}`)
    expect(withoutAdvice(error)).toMatch(/^data directory data is [^;]+$/)
    expect(explain(new Error('the start failed', { cause: error }))).toBe(
      `${withoutAdvice(error)}; replace this member of the cluster by a new one`,
    )
  },
)

test('a storage error without advice is reported unchanged', () => {
  const error = new StorageError('LOCKED', 'is in use', { location: 'a; replace this member' })
  expect([explain(error), withoutAdvice(error)]).toEqual([error.message, error.message])
})
