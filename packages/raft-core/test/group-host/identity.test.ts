import { describe, expect, test } from 'vitest'
import {
  ancestorsAfter,
  hasIdentity,
  identityOf,
  initialIdentity,
  isSameGroup,
  isSuperseded,
} from '../../src/group-host/rules/identity.ts'
import { leaderPriorityOf } from '../../src/group-host/replicas/leader-priority.ts'
import { isAhead, isQuorum, membersOf, type View } from '../../src/group-host/view.ts'
import { view } from './reports.ts'

/** Releases 0.7 and 0.8 store no identity. */
const old = (voters = 'a b c', fields: Partial<View> = {}): View =>
  view(voters, { id: undefined, ...fields })
const early = (voters = 'a b c'): View => old(voters, { cluster: null })
const RECOVERED = { id: 'r', ancestors: ['f', 'g'], term: 1_000_002 }

test('all releases derive the same identity and leader priorities', () => {
  expect(initialIdentity(['c', 'a', 'b'])).toBe('c78a5ed804112049')
  expect(Array.from('abc', (id) => leaderPriorityOf('room', id))).toEqual([209, 93, 224])
})

test('a recovered group remembers its latest eight ancestors', () => {
  expect(ancestorsAfter(view())).toEqual(['g'])
  expect(ancestorsAfter(view('a', { ancestors: '12345678'.split('') })).join('')).toBe('2345678g')
})

test.each<[string, View, View, boolean]>([
  ['the same identity', view(), view('d'), true],
  ['another identity', view(), view('a b c', { id: 'h' }), false],
  ['a reused identity', view(), view('a b c', { cluster: 2 }), false],
  ['no cluster id of its own', view('a', { cluster: null }), view(), true],
  ['no cluster id in the other view', view(), view('a', { cluster: null }), true],
  ['no identity of its own', old(), view('d'), true],
  ['no identity in the other view', view(), old('d'), true],
  ['no identity and another cluster id', old(), old('a b c', { cluster: 2 }), false],
  ['no identity after a recovery', old('a', { term: 1_000_002 }), old(), false],
  ['no identity before a recovery', old(), old('a', { term: 1_000_002 }), true],
  [
    'no identity and many elections',
    old('a', { term: 700_000 }),
    old('a', { term: 600_000 }),
    true,
  ],
  ['an early view whose members were kept', early('a b'), old(), true],
  ['an early view with another member', early('a d'), old(), false],
  ['an early view of the same members', old(), early(), true],
  ['an early view of fewer members', old(), early('a b'), false],
  ['an early view of more members', old('a b'), early(), false],
])('isSameGroup with %s', (_, own, other, expected) => {
  expect(isSameGroup(own, other)).toBe(expected)
})

test.each<[string, View, View, boolean]>([
  ['its recovery', view(), view('a', RECOVERED), true],
  ['the recovery of another group', view('a', { id: 'h' }), view('a', RECOVERED), false],
  ['a reused identity', view(), view('a', { ...RECOVERED, cluster: 2 }), false],
  ['a later term', view(), view('a', { term: 1_000_002 }), false],
  ['no identity and its recovery', old(), view('a', RECOVERED), true],
  ['no identity and a recovery by release 0.8', old(), old('a', { term: 1_000_002 }), false],
  [
    'no identity and an earlier recovery',
    old('a', { term: 1_000_002 }),
    view('a', RECOVERED),
    false,
  ],
  ['no identity and another cluster id', old(), view('a', { ...RECOVERED, cluster: 2 }), false],
  ['no identity and no cluster ids', early(), view('a', { ...RECOVERED, cluster: null }), false],
])('isSuperseded with %s', (_, own, other, expected) => {
  expect(isSuperseded(own, other)).toBe(expected)
})

describe('an inferred identity', () => {
  test('names the cluster, or else the voters', () => {
    expect([view(), old(), early()].map(identityOf)).toEqual(['g', 'cluster-1', 'voters-a,b,c'])
  })

  test.each([
    ['cluster-1', true],
    ['cluster-2', false],
    ['voters-a,b', true],
    ['voters-a,d', false],
    ['other-voters-a', false],
  ])('such as %s selects only its group, and only until a recovery', (identity, expected) => {
    expect(hasIdentity(view(), identity)).toBe(expected)
    expect(hasIdentity(view('a b c', RECOVERED), identity)).toBe(false)
  })
})

test('a log is ahead if it has a later term, or the same term and more entries', () => {
  const at = (term: number, index?: number) => view('a', { term, index })
  const ordered = [at(1), at(1, 1), at(1, 9), at(2, 3)]
  for (const [i, a] of ordered.entries())
    for (const [j, b] of ordered.entries()) expect(isAhead(a, b)).toBe(i > j)
})

test('a joint configuration needs a majority of both the old and the new voters', () => {
  const joint = view('a b', { outgoing: ['a', 'c', 'd'], learners: ['e'] })
  const quorums = ['abc', 'abe', 'acd'].map((ids) => isQuorum(joint, (id) => ids.includes(id)))
  expect(quorums).toEqual([true, false, false])
  expect(membersOf(joint).join('')).toBe('abcde')
})
