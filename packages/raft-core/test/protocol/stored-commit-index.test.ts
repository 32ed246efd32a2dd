import { expect, test } from 'vitest'
import { resolveOptions } from '../../src/options.ts'
import { Raft } from '../../src/protocol/raft.ts'
import {
  formatCommitIndex,
  INCOMPLETE_COPY,
  type MarkedCommitIndex,
  parseCommitIndex,
} from '../../src/protocol/state/stored-commit-index.ts'
import { INITIAL_HARD_STATE } from '../../src/types.ts'
import { Disk } from '../support/disk.ts'

const UNMARKED = { commitIndex: 7, isRestored: false, rejection: null, hasAlternateToken: false }

function parse(commitIndex: number, lastIndex = 7): MarkedCommitIndex {
  return parseCommitIndex({ hardState: { ...INITIAL_HARD_STATE, commitIndex }, lastIndex })
}

test.each<[number, Partial<MarkedCommitIndex>]>([
  [7, {}],
  [7 + 2 ** 49, { isRestored: true }],
  [2 ** 52, { commitIndex: 0, rejection: 'copy' }],
  [2 ** 52 + 2 ** 51, { commitIndex: 0, rejection: 'lost-log' }],
  [2 ** 52 + 2 ** 50, { commitIndex: 0, rejection: 'copy', hasAlternateToken: true }],
  [7 + 2 ** 52 + 2 ** 49, { rejection: 'copy', isRestored: true }],
  [7 + 2 ** 52 + 2 ** 51 + 2 ** 50, { rejection: 'lost-log', hasAlternateToken: true }],
  [2 ** 53 - 1, { commitIndex: INCOMPLETE_COPY }],
])('%d is the stored form of %o', (value, marks) => {
  expect(parse(value)).toEqual({ ...UNMARKED, ...marks })
  expect(formatCommitIndex({ ...UNMARKED, ...marks })).toBe(value)
})

test.each([2 ** 49 + 7, 2 ** 50 + 7, 2 ** 53 - 2])('%d has no marks within the log', (value) => {
  expect(parse(value, value)).toEqual({ ...UNMARKED, commitIndex: value })
})

test.each([2 ** 52, 2 ** 49 + 1, INCOMPLETE_COPY])(
  'the protocol does not start on an empty log with the commit index %d',
  (commitIndex) => {
    const stored = { ...new Disk().load(), hardState: { ...INITIAL_HARD_STATE, commitIndex } }
    const init = { id: 'a', options: resolveOptions({}), bootstrap: null, appliedIndex: 0 }
    expect(() => new Raft({ ...init, stored, random: () => 0 })).toThrow(/rejected|were lost/)
  },
)
