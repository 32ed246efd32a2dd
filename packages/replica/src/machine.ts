/** The definition of a machine: its state, its commands and its versions. */
import { ReplicaError } from './errors.ts'
import { isSchema, type Schema } from './schema.ts'

/** All that a command may use besides its argument. It is the same on every replica. */
export interface Context<State> {
  /** Changed in place. */
  readonly state: State
  /**
   * The wall clock of the proposing replica, in milliseconds since 1970. It may go backwards from
   * one command to the next: use timers for durations.
   */
  readonly now: number
  /** Uniform in [0, 1), seeded from the log. Not for secrets. */
  readonly random: () => number
  readonly timers: Timers
}

/** Named timers, which are part of the replicated state. */
export interface Timers {
  /**
   * Calls `onTimer` with `name` once, after at least `delayMs`. Replaces a timer of that name.
   * Throws a RangeError unless the delay is a finite number from 0.
   */
  set(name: string, delayMs: number): void
  /** Cancels a timer. Returns whether it was set. */
  delete(name: string): boolean
  has(name: string): boolean
}

/** Synchronous, deterministic functions with at most one argument. */
export type Commands<State> = Record<string, (context: Context<State>, argument: never) => unknown>

export interface Machine<State extends object = object, Own = unknown> {
  /** A whole number from 1. Raise it whenever a command behaves differently. Default 1. */
  readonly version?: number
  /** The state of a new cluster. A field that a release adds here is added to the running state. */
  readonly initial: () => State
  readonly commands: Own
  /**
   * By command, a schema for its argument. A call is checked before it enters the log, and the
   * command gets the output of the schema.
   */
  readonly inputs?: object
  /** Runs like a command when a timer expires. */
  onTimer?(context: Context<NoInfer<State>>, name: string): void
}

/** The upgrade from the version before. It can be dropped in the release after the upgrade. */
export interface Upgrade<Previous extends object, State> {
  /** Runs until all members have this version. */
  readonly previous?: Machine<Previous>
  /**
   * Turns the state of `previous` into that of this version, deterministically. Omit it if the state
   * stays as it is: then reads need no migrated copy during the rollout.
   */
  readonly migrate?: ((state: Previous) => State) | undefined
}

/**
 * What the compiler demands of commands. Of generic ones it can tell nothing, and would refuse them:
 * for the lookup it takes their constraint, which has every name.
 */
export type Checked<Own> = {
  readonly generic: unknown
  readonly known: Demands<Own>
}[Own extends unknown ? (string extends keyof Own ? 'generic' : 'known') : never]

/** No command is async, and each takes what its schema gives. */
type Demands<Own> = {
  readonly commands: {
    readonly [Name in keyof Own]: Passes[IfSynchronous<Own[Name]>] | 'a command must be synchronous'
  }
  readonly inputs?: {
    readonly [Name in keyof Own]?: Own[Name] extends (context: never, input: infer Input) => unknown
      ? Schema<[Input] extends [never] ? unknown : Input>
      : never
  }
}

/** A lookup, unlike a condition, lets a command with a generic result pass: by its only key. */
type Passes = { readonly yes: unknown }

type IfSynchronous<Command> = Command extends (...all: never) => infer Result
  ? 0 extends 1 & Result
    ? 'yes'
    : [Extract<Result, PromiseLike<unknown>>] extends [never]
      ? 'yes'
      : never
  : 'yes'

/** A machine as the library sees it. */
export type AnyMachine = Machine<object, Commands<object>> &
  Upgrade<object, object> & { readonly inputs?: Readonly<Record<string, Schema | undefined>> }

/**
 * Checks a machine and infers its types. Throws a TypeError or a RangeError that says what is
 * invalid.
 *
 * @example
 * const counter = defineMachine({
 *   initial: () => ({ count: 0 }),
 *   commands: { add: ({ state }, by: number) => (state.count += by) },
 * })
 */
export function defineMachine<
  State extends object,
  Own extends Commands<State>,
  Previous extends object = never,
>(
  machine: Machine<State, Own & Commands<State>> &
    Upgrade<Previous, NoInfer<State>> &
    NoInfer<Checked<Own>> &
    NoInfer<[Previous] extends [State] ? unknown : { readonly migrate: unknown }>,
): Machine<State, Own> {
  check(machine as unknown as AnyMachine)
  return machine
}

/** A machine and its predecessors. */
export class Versions {
  readonly newest: number
  readonly #machines = new Map<number, AnyMachine>()

  constructor(machine: Machine) {
    let next = machine as AnyMachine | undefined
    do {
      check(next)
      this.#machines.set(versionOf(next), next)
      next = next.previous as AnyMachine | undefined
    } while (next !== undefined)
    this.newest = versionOf(machine)
  }

  get all(): ReadonlyMap<number, AnyMachine> {
    return this.#machines
  }

  /** Throws `VERSION_MISSING`, which stops a replica: other code would reach another state. */
  get(version: number): AnyMachine {
    const machine = this.#machines.get(version)
    if (machine !== undefined) return machine
    const remedy = version > this.newest ? 'start newer code' : 'keep it as `previous`'
    throw new ReplicaError(
      'VERSION_MISSING',
      `the log needs version ${version} of the machine, which this code lacks: ${remedy}`,
    )
  }
}

const FIELDS = new Set([
  'version',
  'initial',
  'commands',
  'inputs',
  'onTimer',
  'previous',
  'migrate',
])

function check(machine: AnyMachine | undefined): asserts machine is AnyMachine {
  if (typeof machine?.commands !== 'object')
    throw new TypeError('a machine requires initial and commands')
  const { initial, commands, previous, migrate } = machine
  const unknown = Object.keys(machine).find((field) => !FIELDS.has(field))
  if (unknown !== undefined) throw new TypeError(`a machine has no field ${unknown}`)
  checkFunction('initial', initial)
  for (const [name, command] of Object.entries(commands)) {
    checkFunction(`command ${name}`, command)
    if (command.length > 2)
      throw new TypeError(`command ${name} has several arguments: pass one object`)
  }
  for (const [name, schema] of Object.entries(machine.inputs ?? {})) {
    if (!Object.hasOwn(commands, name)) throw new TypeError(`inputs.${name} has no command`)
    if (schema !== undefined && !isSchema(schema))
      throw new TypeError(`inputs.${name} must be a Standard Schema, such as one of zod or valibot`)
  }
  if (machine.onTimer !== undefined) checkFunction('onTimer', Reflect.get(machine, 'onTimer'))
  const version = versionOf(machine)
  if (!Number.isSafeInteger(version) || version < 1)
    throw new RangeError(`version must be a whole number from 1, not ${version}`)
  if (previous === undefined && migrate === undefined) return
  if (previous === undefined) throw new TypeError('migrate requires previous')
  if (migrate !== undefined) checkFunction('migrate', migrate)
  if (migrate !== undefined && migrate === (previous as AnyMachine).migrate)
    throw new TypeError(
      'migrate is that of previous, and would run a second time: after a spread, ' +
        'set your own or `migrate: undefined`',
    )
  if (version !== versionOf(previous) + 1)
    throw new RangeError(
      `version must be ${versionOf(previous) + 1}, one more than that of previous`,
    )
}

function checkFunction(name: string, value: unknown): void {
  if (typeof value !== 'function' || Symbol.toStringTag in value)
    throw new TypeError(`${name} must be a synchronous function`)
}

function versionOf({ version = 1 }: Machine): number {
  return version
}
