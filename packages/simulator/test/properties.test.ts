/**
 * Correct nodes never violate an invariant, so these tests feed synthetic events to the checkers.
 */
import type { RaftEvent } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { numbered } from '../src/machine/observed-machine.ts'
import {
  Audience,
  type DiskView,
  type Life,
  type Observer,
  type Request,
  type WorldView,
} from '../src/observers/observer.ts'
import { PROPERTIES } from '../src/properties/index.ts'
import { noLostWrite } from '../src/properties/no-lost-write.ts'

const EMPTY_DISK = { compactedIndex: 0, termAt: (_index) => null } as DiskView
const a: Life = { id: 'a', number: 1, disk: EMPTY_DISK }
const b: Life = { id: 'b', number: 1, disk: EMPTY_DISK }

const leads = (term: number) => ({ type: 'role-changed', role: 'leader', term }) as RaftEvent
const write = { kind: 'propose', life: a } as Request
const read = { kind: 'read', consistency: 'linearizable', life: b } as Request

const VIOLATIONS: Record<string, [why: string, story: (tell: Required<Observer>) => void]> = {
  'election safety': [
    'a and b both lead term 1',
    ({ happened }) => {
      happened(a, leads(1))
      happened(b, leads(1))
    },
  ],
  'log matching': [
    'two different entries at 1/1',
    ({ persisted }) => {
      for (const life of [a, b]) {
        const data = new TextEncoder().encode(life.id)
        const entries = [{ index: 1, term: 1, type: 'command', data }] as const
        persisted(life, { reset: null, hardState: null, entries })
      }
    },
  ],
  'leader completeness': [
    'b leads term 2 without 1/1, which is committed',
    ({ happened }) => {
      happened(a, leads(1))
      happened(a, { type: 'entries-committed', term: 1, index: 1 } as RaftEvent)
      happened(b, leads(2))
    },
  ],
  'state machine safety': [
    'after index 1, b is in a different state than a was',
    ({ reached }) => {
      reached(a, 1, 'one state')
      reached(b, 1, 'another')
    },
  ],
  'no acknowledged write is lost': [
    'b applied up to 1, but 2 was acknowledged',
    ({ answered, reached, ended }) => {
      answered(write, { type: 'done', index: 2, term: 1 })
      reached(b, 1, '')
      ended(['b'])
    },
  ],
  'proposals apply in call order': [
    'proposal 1 of a is applied after its proposal 2',
    ({ asked, applied }) => {
      for (const number of [1, 2]) asked({ ...write, number })
      for (const [at, number] of [2, 1].entries())
        applied(b, { index: at + 1, term: 1, data: numbered(number, new Uint8Array(0)) })
    },
  ],
  'no stale read': [
    'b read at 1, but 2 was acknowledged before',
    ({ answered, asked }) => {
      answered(write, { type: 'done', index: 2, term: 1 })
      asked(read)
      answered(read, { type: 'done', index: 1, term: 1 })
    },
  ],
}

test.each(Object.entries(VIOLATIONS))(
  'reports a violation of the invariant "%s"',
  (name, [why, story]) => {
    const property = PROPERTIES.find((each) => each.name === name)!
    const reported: string[] = []
    const audience = new Audience()
    audience.add(property.watch((reason) => reported.push(reason), {} as WorldView))
    story(audience.observer)
    expect(reported).toEqual([why])
  },
)

test.each([
  [1, []],
  [2, ['no disk has the acknowledged entry 1/2']],
])('without a healthy node, a disk must have the last write (term on disk: %i)', (term, why) => {
  const disk = { snapshotIndex: 1, termAt: (_index) => term } as DiskView
  const world = { nodes: ['a'], diskOf: () => disk } as unknown as WorldView
  const reported: string[] = []
  const observer = noLostWrite.watch((reason) => reported.push(reason), world)
  observer.answered?.(write, { type: 'done', index: 2, term: 1 })
  observer.ended?.([])
  expect(reported).toEqual(why)
})
