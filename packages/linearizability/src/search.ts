/**
 * The search for a linearization: the algorithm of Wing and Gong (1993) with the cache of Lowe (2017).
 *
 * Calls and returns are in a list, ordered by time. Any operation that is called before the first return may
 * take effect next: the search lifts it out of the list, with its return. When it reaches a return, that
 * operation should have taken effect already, so the search backtracks. The cache holds each combination of
 * linearized operations and resulting state, which is explored only once.
 */
import type { Model } from './model.ts'
import type { Operation } from './operation.ts'

/** `none` is certain; `gave up` leaves it open. */
export type Outcome = 'found' | 'none' | 'gave up'

export interface SearchOptions<State> {
  /** The possible states of the object at first. */
  readonly initial: readonly State[]
  /** The limit on the number of operations tried. */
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

/** All possible states after the operations; null if the search gives up. */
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

/** Enumerates linearizations until `isEnough` accepts the state after one. */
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
    // An operation of unknown outcome that changes nothing need not be linearized.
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

/** The call or the return of an operation. */
interface Event {
  readonly operation: number
  readonly isReturn: boolean
  readonly time: number
  /** The return that belongs to a call; null if the outcome is unknown. */
  return: Event | null
  previous: Event | null
  next: Event | null
}

class EventList {
  #first: Event | null = null
  /** Operations with a return that are not linearized yet. */
  returnsLeft = 0

  constructor(operations: readonly Operation<unknown, unknown>[]) {
    const list = operations.flatMap(({ calledAt, returnedAt }, operation) => {
      const call = createEvent(operation, false, calledAt)
      if (returnedAt === Number.POSITIVE_INFINITY) return [call]
      this.returnsLeft += 1
      call.return = createEvent(operation, true, returnedAt)
      return [call, call.return]
    })
    // Calls sort before returns of the same time, which makes the operations concurrent.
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

  /** Undoes the last `lift`, so the neighbours are the same as then. */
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

/** Lowe's cache: the linearized operations, and every combination of such a set and a state so far. */
class Cache {
  readonly #done: Uint32Array
  #hash = 0
  readonly #seen = new Map<number, { readonly done: Uint32Array; readonly state: string }[]>()

  constructor(operations: number) {
    this.#done = new Uint32Array(Math.ceil(operations / 32))
  }

  /** Linearizes an operation, unless the resulting combination is in the cache. */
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

  /** The hash is the exclusive or of one number per operation, which makes an update cheap. */
  #flip(operation: number): void {
    const word = operation >>> 5
    this.#done[word] = (this.#done[word] as number) ^ (1 << (operation & 31))
    this.#hash ^= scramble(operation + 1)
  }
}

/** Spreads small numbers over 32 bits (the finalizer of MurmurHash3). */
function scramble(number: number): number {
  let hash = Math.imul(number ^ (number >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
