import { describeEvent, type RaftEvent, formatPosition } from '@coracle/raft-core'
import type { VirtualClock } from '../environment/virtual-clock.ts'
import type { Ending, Observer, Request } from './observer.ts'

/** A lazily formatted trace event. */
interface Entry {
  readonly time: number
  readonly format: () => string
}

/** A human-readable log of the most recent simulation events. */
export class Trace {
  readonly #clock: VirtualClock
  readonly #limit: number
  #entries: Entry[] = []

  constructor(clock: VirtualClock, limit: number) {
    this.#clock = clock
    this.#limit = limit
  }

  get lines(): readonly string[] {
    const entries = this.#entries.slice(-this.#limit)
    return entries.map(({ time, format }) => `${time.toFixed(1).padStart(9)}  ${format()}`)
  }

  get observer(): Observer {
    return {
      happened: (_, event) => this.#addEvent(event),
      asked: ({ kind, life, number }) =>
        this.#add(() => `${nameOf(kind, number)} is sent to ${life.id}`),
      answered: ({ kind, life, number }, ending) =>
        this.#add(() => `${nameOf(kind, number)} at ${life.id}: ${tellEnding(ending)}`),
      restored: ({ id }, index) => this.#add(() => `${id} restored a snapshot up to ${index}`),
    }
  }

  add(line: string): void {
    this.#add(() => line)
  }

  #addEvent(event: RaftEvent): void {
    if (!OMITTED.includes(event.type)) this.#add(() => describeEvent(event))
  }

  #add(format: () => string): void {
    if (this.#limit === 0) return
    this.#entries.push({ time: this.#clock.now, format })
    if (this.#entries.length > 4 * this.#limit)
      this.#entries = this.#entries.slice(-2 * this.#limit)
  }
}

/** High-volume event types that would flood the trace. */
const OMITTED: readonly string[] = ['message-sent', 'message-received']

function nameOf(kind: Request['kind'], number: number): string {
  return kind === 'propose' ? `proposal ${number}` : `a ${kind} request`
}

function tellEnding(ending: Ending): string {
  switch (ending.type) {
    case 'done':
      return `done at ${formatPosition(ending)}`
    case 'failed':
      return ending.code
    case 'lost':
      return 'outcome unknown'
  }
}
