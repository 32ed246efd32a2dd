import { type ScenarioStepper, scenarioStepper } from '@coracle/simulator/scenario'
import { type Frame, frameOf, type Story } from './story.ts'

/** Limits memory use and the time needed to replay a run from a shared URL. */
export const MAX_STEPS = 3_000

/**
 * An immutable sequence of frames: the start of a guided tour, followed by the results of the
 * user's actions.
 */
export class Timeline {
  readonly story: Story
  readonly frames: readonly Frame[]
  /** Index of the last scripted frame. Later frames result from user actions. */
  readonly fork: number
  /**
   * Cached cluster state at the last frame. It is mutable, so `branch()` moves it to the new
   * timeline instead of sharing it.
   */
  #stepper: ScenarioStepper | null = null

  constructor(story: Story, frames = story.frames, fork = frames.length - 1) {
    this.story = story
    this.frames = frames
    this.fork = fork
  }

  get end(): number {
    return this.frames.length - 1
  }

  /** The user's actions, as scenario commands. */
  get moves(): readonly string[] {
    return this.frames.slice(this.fork + 1).map(({ move }) => move)
  }

  frame(at: number): Frame {
    const frame = this.frames[at]
    if (frame === undefined) throw new RangeError(`the run has no step ${at}`)
    return frame
  }

  /** Returns a new timeline that applies `move` after frame `at`. */
  branch(at: number, move: string): Timeline {
    if (at >= MAX_STEPS)
      throw new RangeError(`a run ends after ${MAX_STEPS} steps: go back, or start a new run`)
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

/** Rebuilds the cluster state by deterministically replaying the moves. */
function replay(frames: readonly Frame[]): ScenarioStepper {
  const stepper = scenarioStepper()
  for (const { move } of frames) stepper.step(move)
  return stepper
}
