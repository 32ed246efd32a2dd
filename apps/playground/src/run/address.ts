/** Serialises a run as a URL fragment: `#story=figure-8&fork=24&moves=crash+S2,advance*9&at=30`. */
import { isMove } from './moves.ts'
import { FREE_PLAY, type StoryFile, storyOf } from './story.ts'
import { MAX_STEPS, Timeline } from './timeline.ts'

/** A timeline and the index of the displayed frame. */
export interface Place {
  readonly timeline: Timeline
  readonly at: number
}

export function addressOf({ timeline: { story, fork, moves }, at }: Place): string {
  const fields = new URLSearchParams({ story: story.name })
  if (moves.length > 0) {
    fields.set('fork', String(fork))
    fields.set('moves', pack(moves))
  }
  if (at > 0) fields.set('at', String(at))
  return `#${fields.toString().replaceAll('%2C', ',')}`
}

/** Replays the run encoded in a URL fragment. Throws if the fragment is invalid. */
export function placeOf(address: string, files: readonly StoryFile[]): Place {
  const fields = new URLSearchParams(address.slice(1))
  const name = fields.get('story') ?? FREE_PLAY.name
  const file = files.find((candidate) => candidate.name === name)
  if (file === undefined) throw new RangeError(`there is no story ${name}`)
  let timeline = new Timeline(storyOf(file))
  let end = numberUpTo(timeline.end, fields.get('fork') ?? '0')
  for (const move of unpack(fields.get('moves'))) {
    timeline = timeline.branch(end, move)
    end = timeline.end
  }
  return { timeline, at: numberUpTo(timeline.end, fields.get('at') ?? '0') }
}

function pack(moves: readonly string[]): string {
  const runs: { move: string; count: number }[] = []
  for (const move of moves) {
    const last = runs.at(-1)
    if (last?.move === move) last.count += 1
    else runs.push({ move, count: 1 })
  }
  return runs.map(({ move, count }) => (count === 1 ? move : `${move}*${count}`)).join(',')
}

function* unpack(packed: string | null): Iterable<string> {
  for (const run of packed?.split(',') ?? []) {
    const [move = '', count = '1'] = run.split('*')
    if (!isMove(move)) throw new RangeError(`"${move}" is not a valid action`)
    yield* Array<string>(numberUpTo(MAX_STEPS, count)).fill(move)
  }
}

function numberUpTo(max: number, text: string): number {
  if (!/^\d+$/.test(text) || Number(text) > max)
    throw new RangeError(`"${text}" is not a number from 0 to ${max}`)
  return Number(text)
}
