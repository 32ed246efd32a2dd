/**
 * The state machine used by `--machine replica`. Its commands also check invariants, for example
 * that all replicas apply operations in the same order.
 */
import { type Context, defineMachine, type Machine, type Replica } from '@coracle/replica'
import type { Host, Program } from './host.ts'
import type { World } from './world.ts'

interface State {
  /** The ids of all applied operations. */
  readonly ids: number[]
  readonly timers: Map<string, Operation>
  version: number
  /**
   * A checksum of the timestamps, random numbers and state machine versions used by commands.
   * Detects replicas that receive different inputs.
   */
  checksum: number
}

export interface Operation {
  readonly id: number
  readonly timer: string
  /** The timer delay, or null to cancel the timer. */
  readonly delayMs: number | null
}

type Commands = { readonly append: (context: Context<State>, operation: Operation) => number }

export type LedgerReplica = Replica<State, Commands>

export type Release = 'v1' | 'v2' | 'v2 without v1'

export class Ledger implements Program<LedgerReplica> {
  /**
   * Maps a host's address to the application version that it will run after its next restart.
   * Default: v1.
   */
  readonly releases: Map<string, Release> = new Map()
  /**
   * Addresses of replicas whose state is deliberately corrupted. They are expected to detect the
   * divergence and stop.
   */
  readonly faulty: Set<string> = new Set()
  /**
   * Operation IDs in commit order. Each ID is recorded by the first replica that applies the
   * operation.
   */
  readonly history: number[] = []
  readonly #world: World
  readonly #running = new Map<string, Release>()
  readonly #appliedAtMs = new Map<number, number>()

  constructor(world: World) {
    this.#world = world
  }

  launch({ address }: Host<LedgerReplica>): { readonly name: string; readonly machine: Machine } {
    const name = this.releases.get(address) ?? 'v1'
    this.#running.set(address, name)
    return { name, machine: this.#machine(name, () => this.faulty.has(address)) }
  }

  stopped(host: Host<LedgerReplica>, code: string, wasReady: boolean): boolean {
    const { address } = host
    if (code === 'DIVERGED' && this.faulty.delete(address)) host.wipe()
    // A v1 replica is expected to fail at startup once the cluster has upgraded to v2.
    // `VERSION_MISSING` after startup would be a bug.
    else if (code === 'VERSION_MISSING' && this.#running.get(address) === 'v1' && !wasReady)
      this.releases.set(address, 'v2')
    else return false
    return true
  }

  /**
   * Creates the state machine for an application version. While `isFaulty()` returns true, its
   * commands corrupt the local state to simulate divergence.
   */
  #machine(release: Release, isFaulty: () => boolean): Machine<State, Commands> {
    const [v1, v2] = [this.#version(1, isFaulty), this.#version(2, isFaulty)]
    const migrate = (state: State): State => ({ ...state, version: state.version + 1 })
    return { v1, v2: defineMachine({ ...v2, previous: v1, migrate }), 'v2 without v1': v2 }[release]
  }

  #version(version: number, isFaulty: () => boolean): Machine<State, Commands> {
    return {
      version,
      // Members that differ in this setting, or change it at a restart, must not diverge.
      atomic: this.#world.random.chance(0.7),
      initial: () => ({ ids: [], timers: new Map(), version, checksum: 0 }),
      commands: {
        append: (context, operation) => {
          if (isFaulty()) context.state.checksum += 1
          return this.#append(context, operation, version)
        },
      },
      onTimer: (context, name) => this.#fire(context, name),
    }
  }

  #append(
    { state, timers, now, random }: Context<State>,
    operation: Operation,
    version: number,
  ): number {
    const world = this.#world
    const { id, timer, delayMs } = operation
    if (state.version !== version)
      world.violated(
        'one version',
        `version ${version} runs on a state of version ${state.version}`,
      )
    if (state.ids.includes(id)) world.violated('at most once', `operation ${id} is applied again`)
    const position = state.ids.push(id) - 1
    if ((this.history[position] ??= id) !== id)
      world.violated(
        'one history',
        `operations ${id} and ${this.history[position]} are both at ${position}`,
      )
    if (!this.#appliedAtMs.has(id)) this.#appliedAtMs.set(id, world.clock.now)
    state.checksum += version * now * random()
    if (delayMs === null) {
      timers.delete(timer)
      state.timers.delete(timer)
    } else {
      timers.set(timer, delayMs)
      state.timers.set(timer, operation)
    }
    return position
  }

  #fire({ state, now, random }: Context<State>, name: string): void {
    const world = this.#world
    const operation = state.timers.get(name)
    if (operation === undefined)
      return world.violated('timers fire once', `${name} fires, but is not set`)
    world.coverage.add('event: timer fired')
    const elapsedMs = world.clock.now - (this.#appliedAtMs.get(operation.id) ?? 0)
    if (elapsedMs < (operation.delayMs ?? 0))
      world.violated(
        'no early timer',
        `${name} fires after ${elapsedMs} of ${operation.delayMs} ms`,
      )
    state.timers.delete(name)
    state.checksum += now * random()
  }
}
