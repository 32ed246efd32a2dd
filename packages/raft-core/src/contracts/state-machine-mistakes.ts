/** Detects mistakes in a state machine that would otherwise make the members diverge silently. */
import type { Warn } from '../warnings.ts'
import { beginSnapshot } from './begin-snapshot.ts'
import type { StateMachine } from './state-machine.ts'

export const RETURNS_PROMISES: string =
  'apply returned an array with promises, which the node does not await, so commands can overlap ' +
  'and the members can diverge. Make apply async, and await each command before the next one'

const REUSED =
  'another node has already applied commands to this state machine, so they are applied twice ' +
  'unless its state was reset. Create a new state machine for each node and each restart'

/** The state machines that have applied commands since they were created or restored. */
const used = new WeakSet<object>()

export function isThenable(result: unknown): boolean {
  return (
    typeof result === 'object' &&
    result !== null &&
    'then' in result &&
    typeof result.then === 'function'
  )
}

/**
 * Records that a snapshot has replaced the state, so that a node can safely use the instance again.
 *
 * @internal
 */
export function noteRestored(machine: object): void {
  used.delete(machine)
}

/**
 * Warns once about each mistake that one node's calls of `apply` reveal.
 *
 * @internal
 */
export class ApplyMonitor {
  readonly #machine: Partial<StateMachine>
  readonly #warn: Warn
  #mustBeUnused: boolean
  #hasSeenPromise = false

  constructor(machine: Partial<StateMachine>, warn: Warn) {
    this.#machine = machine
    this.#warn = warn
    // Other state machines tell the node where to resume, or reject their reuse themselves.
    this.#mustBeUnused = !(
      machine.durableIndex ||
      machine.saveSyncPoint ||
      machine.attach ||
      'persist' in machine
    )
  }

  applied(results: readonly unknown[]): void {
    if (this.#mustBeUnused && used.has(this.#machine)) this.#reportReuse()
    this.#mustBeUnused = false
    used.add(this.#machine)
    if (this.#hasSeenPromise || !hasThenable(results)) return
    this.#hasSeenPromise = true
    this.#warn(RETURNS_PROMISES, 'STATE_MACHINE_MISTAKE')
  }

  #reportReuse(): void {
    const report = (): void => this.#warn(REUSED, 'STATE_MACHINE_MISTAKE')
    hasState(this.#machine as StateMachine).then((isStateful) => isStateful && report(), report)
  }
}

/** An indexed loop is faster than `some`, and the results need only be array-like. */
function hasThenable(results: readonly unknown[]): boolean {
  for (let at = 0; at < results.length; at++) if (isThenable(results[at])) return true
  return false
}

/** A state machine is stateless if its snapshot is empty. */
async function hasState(machine: StateMachine): Promise<boolean> {
  if (machine.prepareSnapshot || machine.canSnapshot) return true
  for await (const chunk of beginSnapshot(machine).chunks) if (chunk.length > 0) return true
  return false
}
