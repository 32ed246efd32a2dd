import { readFileSync } from 'node:fs'
import type { NodeView } from '@coracle/simulator/scenario'
import { placeOf } from '../src/run/address.ts'
import * as moves from '../src/run/moves.ts'
import { type Frame, FREE_PLAY } from '../src/run/story.ts'
import type { Timeline } from '../src/run/timeline.ts'
import titles from '../src/stories.json'

export const packages = new URL('../../../packages/', import.meta.url)
export const stories = Object.entries(titles).map(([name, title]) => ({
  name,
  title,
  text: readFileSync(new URL(`simulator/scenarios/${name}.txt`, packages), 'utf8'),
}))
export const files = [FREE_PLAY, ...stories]
export const open = (address: string): Timeline => placeOf(address, files).timeline

/** The actions that the page offers in the last frame while the node is selected. */
export function offeredMoves(node: NodeView, past: readonly Frame[]): string[] {
  const frame = past.at(-1)!
  return [
    moves.propose(node, past),
    moves.crashOrRestart(node),
    moves.campaign(node),
    moves.changeSides(node, frame),
    moves.removeMember(node, frame),
    moves.addLearner(frame),
    moves.promote(node, frame),
    moves.heal(frame),
    ...frame.inFlight.slice(0, 1).map(moves.drop),
  ].filter((move) => move !== null)
}
