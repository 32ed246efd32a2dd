import { existsSync, readFileSync } from 'node:fs'
import { runScenario } from '@coracle/simulator'
import { createRandom } from '@coracle/simulator/internal'
import { scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { explainBlockedStart } from '../src/explain/first-start.ts'
import { explainRejection, notesOf } from '../src/explain/notes.ts'
import { RULES } from '../src/explain/rules.ts'
import { addressOf, placeOf } from '../src/run/address.ts'
import * as moves from '../src/run/moves.ts'
import { type Frame, FREE_PLAY } from '../src/run/story.ts'
import { MAX_STEPS, type Timeline } from '../src/run/timeline.ts'
import titles from '../src/stories.json'

const packages = new URL('../../../packages/', import.meta.url)
const stories = Object.entries(titles).map(([name, title]) => ({
  name,
  title,
  text: readFileSync(new URL(`simulator/scenarios/${name}.txt`, packages), 'utf8'),
}))
const files = [FREE_PLAY, ...stories]
const open = (address: string): Timeline => placeOf(address, files).timeline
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

test('explains that the first election waits for a stopped node, until it restarts', () => {
  const timeline = open('#moves=crash S3,advance*60,restart S3,advance*60,crash S3')
  expect(moves.leaderOf(timeline.frame(61))).toBeUndefined()
  expect(explainBlockedStart(timeline.frame(61))).toContain('restart S3')
  expect(moves.leaderOf(timeline.frame(timeline.end))).toBeDefined()
  expect(explainBlockedStart(timeline.frame(timeline.end))).toBeNull()
})

test('a majority without the first leader either elects another, or the page explains why not', () => {
  const explanations = new Set<string | null>()
  for (let steps = 9; steps <= 13; steps += 1) {
    const timeline = open(`#moves=advance*${steps},partition S1 | S2 S3 S4 S5,advance*80`)
    const frame = timeline.frame(timeline.end)
    explanations.add(explainBlockedStart(frame))
    expect(explainBlockedStart(frame) === null).toBe(moves.leaderOf(frame) !== undefined)
  }
  expect([...explanations]).toEqual([
    expect.stringContaining('A new cluster needs'),
    expect.stringMatching(/^S2, S3, S4 and S5 did not learn .*heal the partition/),
    null,
  ])
})

test.each([
  ['forward S2 x=1', 'S2 has no leader to forward to.'],
  ['forward S2 x=1,advance*2', 'S2 has no leader to forward to.'],
  ['forward S2 x=1,advance*20', null],
  ['forward S2 x=1,crash S3', null],
  ['advance*9,propose S1 x=1', 'S1 accepted 0 of 1 proposals: leadership is in doubt.'],
  ['advance*20,stranger S6,campaign S6', 'S6 cannot campaign.'],
  [
    'advance*20,change S1 remove S1,advance*2,forward S2 x=1,advance*2',
    'S1 rejected the proposal that S2 forwarded.',
  ],
])('after the actions %s, the rejection notice is %s', (actions, notice) => {
  expect(explainRejection(open(`#moves=${actions}`).frames)).toBe(notice)
})

test.each(scaled([FREE_PLAY], files))(
  'restores random user actions in the tour "$title" from the URL',
  ({ name }) => {
    const random = createRandom(name)
    let timeline = open(`#story=${name}`)
    for (let turn = 1; turn <= 150; turn += 1) {
      const at = timeline.end - (turn % 50 === 0 ? 7 : 0)
      const frame = timeline.frame(at)
      const node = random.pick(frame.nodes)
      const offered = [
        moves.propose(node, timeline.frames),
        moves.crashOrRestart(node),
        moves.campaign(node),
        moves.changeSides(node, frame),
        moves.removeMember(node, frame),
        moves.addLearner(frame),
        moves.promote(node, frame),
        moves.heal(frame),
        ...frame.inFlight.slice(0, 1).map(moves.drop),
      ].filter((move) => move !== null)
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
