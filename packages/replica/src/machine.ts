/** State machine definitions: state, commands and versions. */
import { checkOptionNames } from '@coracle/raft-core/checks'
import { ReplicaError } from './errors.ts'
import { isSchema, type Schema } from './schema.ts'

/**
 * The deterministic context passed to a command. The context and the command's argument must be the
 * command's only inputs.
 */
export interface Context<State> {
  /** The replicated state. Commands mutate it in place. */
  readonly state: State
  /**
   * The wall-clock time on the replica that submitted the command, in milliseconds since the Unix
   * epoch. This time can go backwards between commands, so use `timers` to measure durations.
   */
  readonly now: number
  /**
   * Returns a uniform random number in [0, 1). Every replica gets the same numbers. Not
   * cryptographically secure.
   */
  readonly random: () => number
  readonly timers: Timers
}

/** Named timers, which are part of the replicated state. */
export interface Timers {
  /**
   * Calls `onTimer` with `name` once, after at least `delayMs`. Replaces any timer with the same
   * name. Throws a RangeError if the delay is negative or not finite.
   */
  set(name: string, delayMs: number): void
  /** Cancels a timer. Returns true if the timer existed. */
  delete(name: string): boolean
  has(name: string): boolean
}

/**
 * A state machine's commands, by name. A command is a synchronous, deterministic function that
 * takes a context and at most one argument.
 */
export type Commands<State> = Record<string, (context: Context<State>, argument: never) => unknown>

export interface Machine<State extends object = object, Own = unknown> {
  /**
   * The state machine version, a positive integer. Increment the version when a command's behaviour
   * changes. Default 1.
   */
  readonly version?: number
  /**
   * Returns the initial state for a new cluster. If you later add a field to the returned object,
   * the field is also added to the state of an existing cluster.
   */
  readonly initial: () => State
  readonly commands: Own
  /**
   * Argument schemas, keyed by command name. Arguments are validated before replication, and the
   * command receives the schema's output.
   */
  readonly inputs?: object
  /**
   * Whether a command or `onTimer` that throws has no effect. Default true. With false, they receive
   * the state instead of a proxy, which makes large scans much faster, but changes made before an
   * exception remain. A new value takes effect once all members have it.
   */
  readonly atomic?: boolean | undefined
  /**
   * Called when a timer expires. Like a command, the handler must be synchronous and deterministic.
   */
  onTimer?(context: Context<NoInfer<State>>, name: string): void
}

/**
 * Describes how to upgrade from the previous state machine version. You can remove these fields
 * once the cluster has upgraded.
 */
export interface Upgrade<Previous extends object, State> {
  /**
   * The previous state machine version, which stays active until the new version is deployed to all
   * members.
   */
  readonly previous?: Machine<Previous>
  /**
   * Converts the previous version's state to this version's format. Must be deterministic.
   *
   * Omit this function if the format is unchanged. A migration slows down reads during a rolling
   * upgrade, because reads must migrate a copy of the state.
   */
  readonly migrate?: ((state: Previous) => State) | undefined
}

/**
 * Checks at compile time that commands are synchronous and match their input schemas.
 *
 * The check is skipped in generic code. There, TypeScript resolves `Own` to its constraint,
 * `Commands`, which this type detects by testing for a string index signature.
 */
export type Checked<Own> = {
  readonly generic: unknown
  readonly known: Demands<Own>
}[Own extends unknown ? (string extends keyof Own ? 'generic' : 'known') : never]

/** Requires each command to be synchronous and to accept its schema's output type. */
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

/**
 * Allows an indexed access type to replace a conditional type. TypeScript defers conditional types
 * on generics, and would reject commands with a generic return type.
 */
type Passes = { readonly yes: unknown }

type IfSynchronous<Command> = Command extends (...all: never) => infer Result
  ? 0 extends 1 & Result
    ? 'yes'
    : [Extract<Result, PromiseLike<unknown>>] extends [never]
      ? 'yes'
      : never
  : 'yes'

/** The type-erased state machine definition used internally. */
export type AnyMachine = Machine<object, Commands<object>> &
  Upgrade<object, object> & { readonly inputs?: Readonly<Record<string, Schema | undefined>> }

/**
 * Validates a state machine definition and infers its types. Throws a TypeError or RangeError if
 * the definition is invalid.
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

/** A state machine definition and its previous versions. */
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

  /**
   * Returns the given version of the state machine, or throws `VERSION_MISSING`. The error stops
   * the replica, because running a different version would cause divergence.
   */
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

const FIELDS = [
  'version',
  'initial',
  'commands',
  'inputs',
  'atomic',
  'onTimer',
  'previous',
  'migrate',
]

function check(machine: AnyMachine | undefined): asserts machine is AnyMachine {
  if (typeof machine?.commands !== 'object')
    throw new TypeError('a machine requires initial and commands')
  const { initial, commands, previous, migrate } = machine
  checkOptionNames('a machine', machine, FIELDS)
  checkFunction('initial', initial)
  for (const [name, command] of Object.entries(commands)) {
    checkFunction(`command ${name}`, command)
    if (command.length > 2)
      throw new TypeError(`command ${name} has several arguments: pass one object`)
  }
  for (const [name, schema] of Object.entries(machine.inputs ?? {})) {
    if (!Object.hasOwn(commands, name)) throw new TypeError(`inputs.${name} has no command`)
    if (schema !== undefined && !isSchema(schema))
      throw new TypeError(
        `inputs.${name} must be a Standard Schema, such as a Zod or Valibot schema`,
      )
  }
  if (machine.onTimer !== undefined) checkFunction('onTimer', Reflect.get(machine, 'onTimer'))
  if (machine.atomic !== undefined && typeof machine.atomic !== 'boolean')
    throw new TypeError('atomic must be a boolean')
  const version = versionOf(machine)
  if (!Number.isSafeInteger(version) || version < 1)
    throw new RangeError(`version must be a positive integer, not ${version}`)
  if (previous === undefined && migrate === undefined) return
  if (previous === undefined) throw new TypeError('migrate requires previous')
  if (migrate !== undefined) checkFunction('migrate', migrate)
  if (migrate !== undefined && migrate === (previous as AnyMachine).migrate)
    throw new TypeError(
      'migrate is inherited from previous, and would run a second time: after a spread, ' +
        'set your own or `migrate: undefined`',
    )
  if (version !== versionOf(previous) + 1)
    throw new RangeError(
      `version must be ${versionOf(previous) + 1}, which is previous.version + 1`,
    )
}

function checkFunction(name: string, value: unknown): void {
  if (typeof value !== 'function' || Symbol.toStringTag in value)
    throw new TypeError(`${name} must be a synchronous function`)
}

function versionOf({ version = 1 }: Machine): number {
  return version
}
