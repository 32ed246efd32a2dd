import { isRunning } from '../run/moves.ts'
import type { Frame } from '../run/story.ts'

/** Explains why a new cluster cannot elect a leader or commit, or returns null if nothing blocks it. */
export function explainBlockedStart({ nodes }: Frame): string | null {
  const members = nodes.filter(({ log }) => log.length > 0)
  const running = members.filter(isRunning)
  if (running.length === 0 || !running.every(({ needsAllVoters }) => needsAllVoters)) return null
  const down = members.filter((node) => !isRunning(node)).map(({ id }) => id)
  const steps = [
    ...(down.length > 0 ? [`restart ${down.join(' and ')}`] : []),
    ...(members.some(({ cutFrom }) => cutFrom.length > 0) ? ['heal the partition'] : []),
  ]
  if (steps.length === 0) return null
  return `A new cluster needs all its initial members: ${steps.join(', and ')}. After the first command, a majority is enough.`
}
