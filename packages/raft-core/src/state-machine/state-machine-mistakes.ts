/** Detects mistakes in a state machine that would otherwise make the members diverge silently. */
import type { StateMachine } from '../contracts/state-machine.ts'
import { beginSnapshot } from './begin-snapshot.ts'

export const RETURNS_PROMISES: string =
  'apply returned an array with promises, which the node does not await, so commands can overlap ' +
  'and the members can diverge. Make apply async, and await each command before the next one'

export const AWAITS_NODE: string =
  'apply waited for a call to its own node, such as propose or read, but the node cannot complete ' +
  'such a call until apply has returned. Every restart fails in the same way. Make the call in ' +
  'a leader task instead (see runWhileLeader)'

const REUSED =
  'another node has already applied commands to this state machine, so this node would apply ' +
  'them twice. Create a new state machine for each node and each restart'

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
 */
export function noteRestored(machine: object): void {
  used.delete(machine)
}

/** Rejects with a TypeError if a new node would apply commands to this state a second time. */
export async function checkUnused(machine: StateMachine): Promise<void> {
  if (mustBeUnused(machine) && used.has(machine)) await checkStateless(machine)
}

/** Throws a TypeError for each mistake that one node's calls of `apply` reveal. */
export class ApplyMonitor {
  readonly #machine: Partial<StateMachine>
  #mustBeUnused: boolean

  constructor(machine: Partial<StateMachine>) {
    this.#machine = machine
    this.#mustBeUnused = mustBeUnused(machine)
  }

  /**
   * Returns a promise if `apply` must wait for a check. Nodes that share a state machine can all start
   * before any of them has used it.
   */
  beforeApply(): Promise<void> | undefined {
    const isReused = this.#mustBeUnused && used.has(this.#machine)
    this.#mustBeUnused = false
    used.add(this.#machine)
    return isReused ? checkStateless(this.#machine as StateMachine) : undefined
  }

  applied(results: readonly unknown[]): void {
    if (hasThenable(results)) throw new TypeError(RETURNS_PROMISES)
  }
}

/** Other state machines tell the node where to resume, or reject their reuse themselves. */
function mustBeUnused(machine: Partial<StateMachine>): boolean {
  return !(machine.durableIndex || machine.saveSyncPoint || machine.attach || 'persist' in machine)
}

/** An indexed loop is faster than `some`, and the results need only be array-like. */
function hasThenable(results: readonly unknown[]): boolean {
  for (let at = 0; at < results.length; at++) if (isThenable(results[at])) return true
  return false
}

/** A state machine is stateless if its snapshot is empty. */
async function checkStateless(machine: StateMachine): Promise<void> {
  if (machine.prepareSnapshot || machine.canSnapshot) throw new TypeError(REUSED)
  for await (const chunk of beginSnapshot(machine).chunks)
    if (chunk.length > 0) throw new TypeError(REUSED)
}
