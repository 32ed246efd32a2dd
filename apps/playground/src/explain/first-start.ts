import { isRunning } from '../run/moves.ts'
import type { Frame } from '../run/story.ts'

const LIST = new Intl.ListFormat('en-GB')

/** Explains why a new cluster cannot elect a leader or commit, or returns null if nothing blocks it. */
export function explainBlockedStart({ nodes }: Frame): string | null {
  const members = nodes.filter(({ log }) => log.length > 0)
  const running = members.filter(isRunning)
  const majority = running
    .map(({ cutFrom }) => running.filter(({ id }) => !cutFrom.includes(id)))
    .find((side) => side.length > members.length / 2)
  // A partition can keep the news of the first commit from the only nodes that could elect a leader.
  const waiting = majority ?? running
  if (waiting.length === 0 || !waiting.every(({ needsAllVoters }) => needsAllVoters)) return null
  const down = members.filter((node) => !isRunning(node)).map(({ id }) => id)
  const steps = [
    ...(down.length > 0 ? [`restart ${LIST.format(down)}`] : []),
    ...(members.some(({ cutFrom }) => cutFrom.length > 0) ? ['heal the partition'] : []),
  ]
  if (steps.length === 0) return null
  const cause = members.every(({ needsAllVoters }) => needsAllVoters)
    ? 'A new cluster needs all its initial members'
    : `${LIST.format(waiting.map(({ id }) => id))} did not learn of the first commit, so an election needs all initial members`
  return `${cause}: ${steps.join(', and ')}. After the first command, a majority is enough.`
}
