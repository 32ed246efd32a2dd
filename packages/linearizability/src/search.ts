/**
 * Searches for a linearization using the Wing and Gong algorithm (1993) with Lowe's memoization
 * (2017).
 *
 * Call and return events are kept in a list, ordered by time. Any operation called before the first
 * remaining return can be linearized next, which removes both of its events from the list. On
 * reaching a return event, the search backtracks, because that operation should already have taken
 * effect. Each combination of linearized operations and resulting state is explored only once.
 */
import type { Model } from './model.ts'
import type { Operation } from './operation.ts'

/** `none` means that no linearization exists. `gave up` means that the search was inconclusive. */
export type Outcome = 'found' | 'none' | 'gave up'

export interface SearchOptions<State> {
  /** The object's possible initial states. */
  readonly initial: readonly State[]
  /** The maximum number of search steps. */
  readonly maxSteps: number
}

/** Whether a linearization exists. */
export function search<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  { initial, maxSteps }: SearchOptions<State>,
): Outcome {
  for (const state of initial) {
    const outcome = explore(model, operations, { state, maxSteps, isEnough: () => true })
    if (outcome !== 'none') return outcome
  }
  return 'none'
}

/** Returns all possible final states, or null if the step limit is reached. */
export function endStates<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  { initial, maxSteps }: SearchOptions<State>,
): readonly State[] | null {
  const ends = new Map<string, State>()
  const isEnough = (state: State): boolean => {
    ends.set(model.identify(state), state)
    return false
  }
  for (const state of initial)
    if (explore(model, operations, { state, maxSteps, isEnough }) === 'gave up') return null
  return [...ends.values()]
}

/** Enumerates linearizations until `isEnough` returns true for a final state. */
function explore<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  from: {
    readonly state: State
    readonly maxSteps: number
    readonly isEnough: (end: State) => boolean
  },
): Outcome {
  const events = new EventList(operations)
  const cache = new Cache(operations.length)
  const chosen: { readonly event: Event; readonly before: State; readonly beforeId: string }[] = []
  let state = from.state
  let stateId = model.identify(state)
  let event = events.first
  for (let steps = 0; ;) {
    if (events.returnsLeft === 0 && from.isEnough(state)) return 'found'
    if (event === null || event.isReturn || events.returnsLeft === 0) {
      const last = chosen.pop()
      if (last === undefined) return 'none'
      events.unlift(last.event)
      cache.remove(last.event.operation)
      state = last.before
      stateId = last.beforeId
      event = last.event.next
      continue
    }
    steps += 1
    if (steps > from.maxSteps) return 'gave up'
    const { input, output } = operations[event.operation] as Operation<Input, Output>
    const next = model.step(state, input, output)
    if (next !== null && !('state' in Object(next)))
      throw new TypeError('the step of a model must return { state } or null')
    const nextId = next === null ? stateId : model.identify(next.state)
    // Skip operations that have an unknown outcome and do not change the state.
    const isRedundant = event.return === null && nextId === stateId
    if (next !== null && !isRedundant && cache.add(event.operation, nextId)) {
      chosen.push({ event, before: state, beforeId: stateId })
      state = next.state
      stateId = nextId
      events.lift(event)
      event = events.first
    } else event = event.next
  }
}

/** A call or return event. */
interface Event {
  readonly operation: number
  readonly isReturn: boolean
  readonly time: number
  /** The matching return event, or null if the outcome is unknown. */
  return: Event | null
  previous: Event | null
  next: Event | null
}

class EventList {
  #first: Event | null = null
  /** The number of completed operations that are not linearized yet. */
  returnsLeft = 0

  constructor(operations: readonly Operation<unknown, unknown>[]) {
    const list = operations.flatMap(({ calledAt, returnedAt }, operation) => {
      const call = createEvent(operation, false, calledAt)
      if (returnedAt === Number.POSITIVE_INFINITY) return [call]
      this.returnsLeft += 1
      call.return = createEvent(operation, true, returnedAt)
      return [call, call.return]
    })
    // On equal timestamps, sort calls before returns, so that the operations count as concurrent.
    list.sort((a, b) => a.time - b.time || Number(a.isReturn) - Number(b.isReturn))
    let previous: Event | null = null
    for (const event of list) {
      event.previous = previous
      if (previous === null) this.#first = event
      else previous.next = event
      previous = event
    }
  }

  get first(): Event | null {
    return this.#first
  }

  lift(call: Event): void {
    this.#unlink(call)
    if (call.return === null) return
    this.#unlink(call.return)
    this.returnsLeft -= 1
  }

  /** Reinserts the events removed by the most recent `lift`. Their links are still valid. */
  unlift(call: Event): void {
    if (call.return !== null) {
      this.#link(call.return)
      this.returnsLeft += 1
    }
    this.#link(call)
  }

  #unlink(event: Event): void {
    if (event.previous === null) this.#first = event.next
    else event.previous.next = event.next
    if (event.next !== null) event.next.previous = event.previous
  }

  #link(event: Event): void {
    if (event.previous === null) this.#first = event
    else event.previous.next = event
    if (event.next !== null) event.next.previous = event
  }
}

function createEvent(operation: number, isReturn: boolean, time: number): Event {
  return { operation, isReturn, time, return: null, previous: null, next: null }
}

/**
 * Lowe's memoization cache. Tracks the set of linearized operations, and every (set, state) pair
 * visited so far.
 */
class Cache {
  readonly #done: Uint32Array
  #hash = 0
  readonly #seen = new Map<number, { readonly done: Uint32Array; readonly state: string }[]>()

  constructor(operations: number) {
    this.#done = new Uint32Array(Math.ceil(operations / 32))
  }

  /**
   * Marks an operation as linearized. Returns false instead if the resulting (set, state) pair was
   * already visited.
   */
  add(operation: number, state: string): boolean {
    this.#flip(operation)
    const alike = this.#seen.get(this.#hash)
    if (alike === undefined) this.#seen.set(this.#hash, [{ done: this.#done.slice(), state }])
    else if (alike.some((known) => known.state === state && this.#isDone(known.done))) {
      this.#flip(operation)
      return false
    } else alike.push({ done: this.#done.slice(), state })
    return true
  }

  remove(operation: number): void {
    this.#flip(operation)
  }

  #isDone(other: Uint32Array): boolean {
    return other.every((word, at) => word === this.#done[at])
  }

  /**
   * Toggles an operation in the set. The set's hash is an XOR of per-operation hashes, so it can be
   * updated incrementally.
   */
  #flip(operation: number): void {
    const word = operation >>> 5
    this.#done[word] = (this.#done[word] as number) ^ (1 << (operation & 31))
    this.#hash ^= hashInteger(operation + 1)
  }
}

/** Hashes an integer to 32 bits using the MurmurHash3 finalizer. */
function hashInteger(number: number): number {
  let hash = Math.imul(number ^ (number >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
