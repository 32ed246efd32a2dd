/**
 * Converts a scenario file into a guided tour (`Story`). Comments become narration, and commands
 * become animation frames.
 */
import { sectionsOf } from '@coracle/simulator/internal'
import {
  type NodeView,
  type ScenarioStep,
  type ScenarioStepper,
  scenarioStepper,
} from '@coracle/simulator/scenario'

export interface StoryFile {
  readonly name: string
  readonly title: string
  readonly text: string
}

/** A step and the newline-separated scenario commands that produced it. */
export interface Frame extends ScenarioStep {
  readonly move: string
}

export interface Chapter {
  readonly title: string
  readonly text: string
  /** Index of the chapter's last frame. */
  readonly end: number
}

export interface Story {
  readonly name: string
  /** The first chapter is the introduction and contains only frame 0. */
  readonly chapters: readonly Chapter[]
  readonly frames: readonly Frame[]
}

export const FREE_PLAY: StoryFile = {
  name: 'free',
  title: 'Free play',
  text: `# Five nodes run the production code of raft-core. Press Play and wait for a leader.
    # Then propose commands, crash nodes, partition the network, drop messages, or rewind the run.
    nodes S1 S2 S3 S4 S5 electionTicks=20 heartbeatTicks=5 initialElectionTickAdvance=15`,
}

/** Output-only commands, which are skipped because the UI already shows this state. */
const PRINTING = new Set(['log', 'mail', 'members', 'peers', 'state', 'status'])

export function storyOf({ name, title, text }: StoryFile): Story {
  const [opening, ...sections] = sectionsOf(text)
  const stepper = scenarioStepper()
  const frames = [{ ...frameOf(stepper, opening?.commands.join('\n') ?? ''), events: [] } as Frame]
  const chapters = [{ title, text: opening?.comment ?? '', end: 0 }]
  for (const { comment, commands } of sections) {
    for (const command of commands)
      for (const move of movesOf(command, frames)) frames.push(frameOf(stepper, move))
    const [heading = '', ...sentences] = comment.split('. ')
    chapters.push({ title: heading, text: sentences.join('. '), end: frames.length - 1 })
  }
  return { name, chapters, frames }
}

export function nodeOf({ nodes }: Frame, id: string): NodeView | undefined {
  return nodes.find((node) => node.id === id)
}

export function frameOf(stepper: ScenarioStepper, move: string): Frame {
  return { move, ...stepper.step(move) }
}

/**
 * Splits a command into individual animation steps. The caller must append to `frames` after each
 * yield.
 */
function* movesOf(command: string, frames: readonly Frame[]): Iterable<string> {
  const [name = '', count = '1'] = command.split(' ')
  if (name === 'stabilize') while (frames.at(-1)?.inFlight.length) yield 'deliver'
  else if (name === 'advance') yield* Array<string>(Number(count)).fill(name)
  else if (!PRINTING.has(name)) yield command
}
