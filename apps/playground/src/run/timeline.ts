import { type ScenarioStepper, scenarioStepper } from '@coracle/simulator/scenario'
import { type Frame, frameOf, type Story } from './story.ts'

/** Every frame stays in memory, and a link replays them all. */
export const MAX_STEPS = 3_000

/** A run: the first frames of a story, then the user's moves. It never changes. */
export class Timeline {
  readonly story: Story
  readonly frames: readonly Frame[]
  /** The last frame that belongs to the story. */
  readonly fork: number
  /** The cluster at the last frame, until a longer timeline takes it over. */
  #stepper: ScenarioStepper | null = null

  constructor(story: Story, frames = story.frames, fork = frames.length - 1) {
    this.story = story
    this.frames = frames
    this.fork = fork
  }

  get end(): number {
    return this.frames.length - 1
  }

  /** The user's moves. */
  get moves(): readonly string[] {
    return this.frames.slice(this.fork + 1).map(({ move }) => move)
  }

  frame(at: number): Frame {
    const frame = this.frames[at]
    if (frame === undefined) throw new RangeError(`the run has no step ${at}`)
    return frame
  }

  /** The run that takes another way after frame `at`. */
  branch(at: number, move: string): Timeline {
    if (at >= MAX_STEPS)
      throw new RangeError(`a run ends after ${MAX_STEPS} steps: go back, or start another`)
    const past = this.frames.slice(0, at + 1)
    const stepper = (at === this.end ? this.#stepper : null) ?? replay(past)
    this.#stepper = null
    const next = new Timeline(
      this.story,
      [...past, frameOf(stepper, move)],
      Math.min(at, this.fork),
    )
    next.#stepper = stepper
    return next
  }
}

/** The protocol is deterministic, so the same moves restore the same cluster. */
function replay(frames: readonly Frame[]): ScenarioStepper {
  const stepper = scenarioStepper()
  for (const { move } of frames) stepper.step(move)
  return stepper
}
