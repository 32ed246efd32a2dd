/**
 * Checks the rule of the run loop: whoever creates work requests an iteration. A tick would hide a
 * missing request, except for the delay, and a paused group has no ticks.
 */
import { InvariantError } from '../../errors.ts'
import type { Scheduler } from './scheduler.ts'

interface Steps {
  /** Whether there is work that an iteration never leaves behind, unless it requests another. */
  readonly hasInput: () => boolean
  /** The number of proposals that an iteration would try to send. */
  readonly sendableProposals: () => number
  /** Whether an iteration would try to start a snapshot. */
  readonly isSnapshotReady: () => boolean
}

export class WaitingWorkCheck {
  readonly #scheduler: Scheduler
  readonly #steps: Steps
  /** Admission control or `maySendProposals` may hold proposals back. They have had their iteration. */
  #heldProposals = 0
  /** The state machine may decline a snapshot. */
  #isSnapshotHeld = false

  constructor(scheduler: Scheduler, steps: Steps) {
    this.#scheduler = scheduler
    this.#steps = steps
  }

  afterProposalStep(): void {
    this.#heldProposals = this.#steps.sendableProposals()
  }

  afterSnapshotStep(): void {
    this.#isSnapshotHeld = this.#steps.isSnapshotReady()
  }

  /** Returns an error if there is work, and no iteration is requested. Call it before each tick. */
  findViolation(): InvariantError | null {
    const work = this.#scheduler.isRequested ? null : this.#findWork()
    return work && new InvariantError(`${work} waits for a tick: no iteration was requested`)
  }

  #findWork(): 'input' | 'a proposal' | 'a snapshot' | null {
    const steps = this.#steps
    if (this.#scheduler.hasJobs || steps.hasInput()) return 'input'
    if (steps.sendableProposals() > this.#heldProposals) return 'a proposal'
    return !this.#isSnapshotHeld && steps.isSnapshotReady() ? 'a snapshot' : null
  }
}
