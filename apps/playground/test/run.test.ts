import { existsSync } from 'node:fs'
import { runScenario } from '@coracle/simulator'
import { createRandom } from '@coracle/simulator/internal'
import { scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { notesOf } from '../src/explain/notes.ts'
import { RULES } from '../src/explain/rules.ts'
import { addressOf, placeOf } from '../src/run/address.ts'
import * as moves from '../src/run/moves.ts'
import { type Frame, FREE_PLAY } from '../src/run/story.ts'
import { MAX_STEPS, type Timeline } from '../src/run/timeline.ts'
import { files, offeredMoves, open, packages, stories } from './runs.ts'

const termsOf = ({ nodes }: Frame): string =>
  nodes.map(({ log }) => log.map(({ term }) => term).join('')).join(' ')
const rulesAt = (timeline: Timeline, at: number) =>
  notesOf(timeline.frame(at), timeline.frame(at - 1)).map(({ rule }) => rule)

test.each(stories)(
  'the guided tour "$title" ends in the same state as its scenario file',
  ({ name, text }) => {
    const { frames, story } = open(`#story=${name}`)
    for (const { id, log, term, commitIndex } of frames.at(-1)!.nodes.filter(moves.isRunning)) {
      const [held, status] = runScenario(`${text}\nlog ${id}\nstatus ${id}\n----`)
        .split('\n')
        .slice(-2)
      expect(held).toBe(
        `${id} holds ${log.map((entry) => `${entry.term}/${entry.index}`).join(' ')}`,
      )
      expect(status).toContain(`at term ${term}, committed up to ${commitIndex}`)
    }
    expect(story.chapters.filter((chapter) => chapter.text === '')).toEqual([])
  },
)

describe('Figure 8', () => {
  test.each([
    ['figure-8', '(a)', '12 12 1 1 1', 1],
    ['figure-8', '(b)', '12 12 1 1 13', 1],
    ['figure-8', '(c)', '124 124 12 1 13', 1],
    ['figure-8', '(d)', '13 13 13 13 135', 1],
    ['figure-8-commits', 'Figure', '124 124 12 1 13', 1],
    ['figure-8-commits', '(e)', '124 124 124 1 13', 3],
  ])('in the tour %s, chapter %s shows the expected logs', (name, panel, terms, commitIndex) => {
    const timeline = open(`#story=${name}`)
    const { end } = timeline.story.chapters.find(({ title }) => title.startsWith(panel))!
    expect(termsOf(timeline.frame(end))).toBe(terms)
    expect(timeline.frame(end).nodes[0]!.commitIndex).toBe(commitIndex)
  })
})

test('every rule references an existing source file', () => {
  expect(
    Object.values(RULES).filter(
      ({ file }) => !existsSync(new URL(`raft-core/src/${file}`, packages)),
    ),
  ).toEqual([])
})

test.each([
  ['election', 'The first entry commits', 'commit'],
  ['follower-forwards', 'S2 applies', 'apply'],
  ['leader-cut-off', 'The network heals', 'term'],
  ['leader-cut-off', 'x=1 is overwritten', 'truncate'],
  ['figure-8', '(c)', 'earlierTerm'],
  ['figure-8', '(d)', 'truncate'],
  ['figure-8-commits', '(e)', 'commit'],
  ['figure-8-commits', 'S5 can no longer win', 'upToDate'],
  ['pre-vote-after-isolation', 'S3 returns', 'noPreVote'],
  ['joint-needs-both', 'Three of five', 'joint'],
  ['joint-needs-both', 'Both majorities', 'change'],
] as const)('in the tour %s, chapter "%s" cites the Raft rule "%s"', (name, chapter, rule) => {
  const timeline = open(`#story=${name}`)
  const { end } = timeline.story.chapters.find(({ title }) => title.startsWith(chapter))!
  expect(rulesAt(timeline, end)).toContain(RULES[rule])
})

test('attributes the step-down of an isolated leader to CheckQuorum', () => {
  const timeline = open('#moves=advance*20,partition S1 | S2 S3 S4 S5,advance*50')
  const at = timeline.frames.findLastIndex(({ nodes }) => nodes[0]!.role === 'leader') + 1
  expect(rulesAt(timeline, at)).toContain(RULES.checkQuorum)
})

test.each(scaled([FREE_PLAY], files))(
  'restores random user actions in the tour "$title" from the URL',
  ({ name }) => {
    const random = createRandom(name)
    let timeline = open(`#story=${name}`)
    for (let turn = 1; turn <= 150; turn += 1) {
      const at = timeline.end - (turn % 50 === 0 ? 7 : 0)
      const node = random.pick(timeline.frame(at).nodes)
      const offered = offeredMoves(node, timeline.frames.slice(0, at + 1))
      timeline = timeline.branch(at, turn % 5 === 0 ? random.pick(offered) : 'advance')
      expect(rulesAt(timeline, timeline.end)).not.toEqual([])
    }
    const replayed = placeOf(addressOf({ timeline, at: 9 }), files)
    expect(replayed.at).toBe(9)
    expect(JSON.stringify(replayed.timeline.frames)).toBe(JSON.stringify(timeline.frames))
  },
)

test.each([
  ['#story=paxos', 'there is no story paxos'],
  ['#at=1', '"1" is not a number from 0 to 0'],
  ['#moves=tick S1 999999999', 'is not a valid action'],
  ['#moves=crash S7', 'there is no node S7'],
  [`#moves=heal*${MAX_STEPS},heal`, `a run ends after ${MAX_STEPS} steps`],
])('rejects the invalid URL fragment %s', (address, why) => {
  expect(() => open(address)).toThrow(why)
})
