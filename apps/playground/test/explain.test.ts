import { createRandom } from '@coracle/simulator/internal'
import { scaled } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { explainFailures, failuresOf } from '../src/explain/failures.ts'
import { explainQuorum } from '../src/explain/quorum.ts'
import { addressOf } from '../src/run/address.ts'
import * as moves from '../src/run/moves.ts'
import type { Frame } from '../src/run/story.ts'
import type { Timeline } from '../src/run/timeline.ts'
import { files, offeredMoves, open } from './runs.ts'

const ALL = 'S1 S2 S3 S4 S5'
const FIRST = 'all initial members until it learns of the first commit'
const lastOf = (timeline: Timeline): Frame => timeline.frame(timeline.end)

test.each([
  ['advance*20,crash S1,crash S2', ''],
  [
    'advance*20,crash S1,crash S2,crash S3',
    `No leader can be elected. S4 needs 3 of the voters ${ALL}, but S1, S2 and S3 are down`,
  ],
  [
    'advance*20,crash S1,partition S2 S3 | S1 S4 S5,advance*60',
    `No leader can be elected. S2 needs 3 of the voters ${ALL}, but S1 is down, and S4 and S5 are partitioned`,
  ],
  [
    'advance*20,partition S1 S2 | S3 S4 S5',
    `S1 cannot commit new entries: it needs 3 of the voters ${ALL}, but S3, S4 and S5 are partitioned`,
  ],
  ['crash S3,advance*60', `No leader can be elected. S1 needs ${FIRST}, but S3 is down`],
  ['crash S3,advance*60,restart S3', ''],
  ['advance*10,crash S3', ''],
  ['advance*10,drop S2 S1 append-entries-reply,advance,crash S5', ''],
  [
    'advance*9,crash S3,advance*60',
    `S1 cannot commit new entries: it needs ${FIRST}, but S3 is down. No other leader can be elected`,
  ],
  [
    'advance*20,stranger S6,change S1 add-learner S6,advance*9,crash S1,crash S2,crash S3,crash S4,crash S5',
    'No leader can be elected. No voter is running. Learners do not count',
  ],
  [
    'advance*20,propose S1 x=1,advance*3,crash S3,remove S1 S2,advance*2,crash S4,crash S5,advance*60,restart S3',
    'No leader can be elected. S1 needs 3 of the voters S1 S3 S4 S5, but S4 and S5 are down. ' +
      `S3 needs 3 of the voters ${ALL}, but S1 and S2 have a newer log, and S4 and S5 are down`,
  ],
])('after %s, the missing quorum is explained as "%s"', (actions, text) => {
  expect(explainQuorum(lastOf(open(`#moves=${actions}`))).join('. ')).toBe(text)
})

test('names the half of a joint membership that has no majority', () => {
  const timeline = open('#story=joint-needs-both')
  expect(explainQuorum(timeline.frame(timeline.story.chapters[2]!.end))).toEqual([
    'S1 cannot commit new entries: it needs 2 of the old voters S1 S2 S3, but S2 and S3 are partitioned',
  ])
})

test.each([
  ['forward S2 x=1,advance*8', /^x=1 was rejected: S2 has no leader to forward to$/],
  ['forward S2 x=1,advance*20', /^$/],
  ['forward S2 x=1,crash S3', /^$/],
  ['advance*9,propose S1 x=1,advance*50', /^x=1 was rejected: S1 accepts commands once all/],
  ['advance*20,forward S2 x=1,advance*9', /^$/],
  ['advance*20,forward S2 x=1,forward S3 x=2,crash S1,advance*5', /^x=1 and x=2 were lost.*down/],
  ['advance*20,forward S2 x=1,drop S2 S1 propose', /^x=1 was lost.*dropped/],
  ['advance*20,partition S2 | S1,forward S2 x=1,advance', /^x=1 was lost.*partitioned from S2/],
  ['advance*20,forward S2 x=1,crash S1,restart S1,advance', /S1 is no longer the leader$/],
  ['advance*20,remove S1 S1,advance*4,forward S2 x=1,advance*1', /transferring leadership$/],
  ['advance*20,partition S1 | S2 S3 S4 S5,propose S1 x=1,advance*60', /^x=1 was lost: a later/],
  ['advance*31,partition S1 | S2 S3 S4 S5,advance*35,propose S1 x=1', /^x=1 was lost: a later/],
  ['advance*20,stranger S6,campaign S6', /^S6 could not campaign: it was not a voter$/],
  ['advance*20,campaign S3,advance*30', /^S1, S2, S4 and S5 rejected .* the leader is alive$/],
  ['advance*20,remove S1 S2', /^S1 removes S2 once a majority/],
  ['advance*20,remove S1 S2,advance*9', /^$/],
  [
    'advance*20,crash S3,propose S1 x=1,advance*3,restart S3,campaign S3,advance*60',
    /^S3 could not win: it needed .* had a newer log$/,
  ],
  [
    'advance*20,crash S4,crash S5,remove S1 S2,advance,remove S1 S3,advance*45',
    /^The removal of S2 and the removal of S3 were rejected: [^(]* without S4, S5, [^:]*$/,
  ],
  ['advance*20,remove S1 S2,crash S1', /^The removal of S2 was lost: S1 crashed$/],
])('after %s, the failures match %s', (actions, text) => {
  expect(explainFailures(open(`#moves=${actions}`).frames).join('. ')).toMatch(text)
})

test('Remove rejects a change that would lose the quorum, and accepts one that keeps it', () => {
  const remove = (at: number): Timeline => {
    const timeline = open('#moves=advance*20,crash S4,crash S5')
    const frame = lastOf(timeline)
    return runOn(timeline.branch(timeline.end, moves.removeMember(frame.nodes[at]!, frame)!), 50)
  }
  const rejected = remove(1)
  expect(explainFailures(rejected.frames).join()).toContain('would have no quorum without S4, S5')
  expect(moves.leaderOf(lastOf(rejected))?.membership.voters.join(' ')).toBe(ALL)
  expect(moves.leaderOf(lastOf(remove(4)))?.membership.voters.join(' ')).toBe('S1 S2 S3 S4')
})

function runOn(start: Timeline, steps: number): Timeline {
  let timeline = start
  for (let step = 0; step < steps; step += 1) timeline = timeline.branch(timeline.end, 'advance')
  return timeline
}

const isBlocked = (frame: Frame): boolean => explainQuorum(frame).join().includes('can be elected')
const leadersOf = ({ nodes }: Frame): string[] =>
  nodes.filter(({ role }) => role === 'leader').map(({ id, term }) => `${id} ${term}`)

/** Proposes a command to every leader, and returns whether any of them applies it. */
function commits(start: Timeline): boolean {
  let timeline = start
  for (const { id, role } of lastOf(start).nodes)
    if (role === 'leader') timeline = timeline.branch(timeline.end, `propose ${id} x=9999`)
  return lastOf(runOn(timeline, 20)).nodes.some(({ applied }) => applied.includes('x=9999'))
}

function randomRun(name: string, seed: number): Timeline {
  const random = createRandom(`${name} ${seed}`)
  const story = open(`#story=${name}`)
  let timeline = story.branch(random.pick([...story.frames.keys()]), 'advance')
  timeline = runOn(timeline, random.pick([0, 7, 9, 20, 20]))
  for (let left = random.pick([1, 3, 6, 12, 24]); left > 0; left -= 1) {
    timeline = runOn(timeline, random.pick([0, 0, 1, 2, 3, 4, 25]))
    const node = random.pick(lastOf(timeline).nodes)
    timeline = timeline.branch(timeline.end, random.pick(offeredMoves(node, timeline.frames)))
  }
  return timeline
}

test.each(
  scaled(
    ['free', 'figure-8', 'joint-needs-both'],
    files.map(({ name }) => name),
  ),
)(
  'random runs of the tour %s explain exactly the blocked elections and failed proposals',
  (name) => {
    const outcomes = new Set<boolean>()
    for (let seed = 0; seed < scaled(15, 60); seed += 1) {
      const start = randomRun(name, seed)
      const run = addressOf({ timeline: start, at: start.end })
      const timeline = runOn(start, 100)
      const works = commits(timeline)
      outcomes.add(works)

      // A leader without a quorum can still change logs, so the block may begin after the last action.
      const frames = timeline.frames.slice(start.end)
      const claim = frames.findIndex(isBlocked)
      expect(claim < 0, run).toBe(works)
      const blocked = claim < 0 ? [] : frames.slice(claim)
      const leaders = blocked.slice(0, 1).flatMap(leadersOf)
      expect(blocked.every(isBlocked), run).toBe(true)
      expect(leaders, run).toEqual(expect.arrayContaining(blocked.flatMap(leadersOf)))

      const reported = timeline.frames
        .flatMap((frame, at, all) => failuresOf(frame, all[at - 1] ?? frame))
        .flatMap((text) => text.match(/x=\d+/g) ?? [])
      const applied = timeline.frames.flatMap(({ nodes }) => nodes.flatMap((node) => node.applied))
      const proposed = start.moves.flatMap((move) => move.match(/x=\d+/) ?? [])
      const unexplained = proposed.filter((x) => !applied.includes(x) && !reported.includes(x))
      expect(
        reported.filter((x) => applied.includes(x)),
        run,
      ).toEqual([])
      expect(explainQuorum(lastOf(timeline)).length > 0 ? [] : unexplained, run).toEqual([])
    }
    expect(outcomes.size).toBe(2)
  },
)
