import type { Environment } from '@coracle/raft-core'
import { pack, type Packed } from '../codec/packed.ts'
import { finish } from '../codec/work.ts'
import type { Settings } from '../options.ts'
import type { Interpreter } from '../state/interpreter.ts'
import { ReadOnly, type Selector } from './read-only.ts'

/** Time budget for evaluating watches before yielding to the event loop. */
const SLICE_MS = 10

/** Evaluates selectors, and caches encoded results until the state changes. */
export class Selections {
  readonly #interpreter: Interpreter
  readonly #environment: Environment
  readonly #readOnly: ReadOnly
  #revision = -1
  /**
   * Caches encoded results. The key is the object that the selector returned, because different
   * selectors often return the same object.
   */
  #byObject = new WeakMap<object, Packed>()
  #slice: { readonly endMs: number; readonly over: Promise<void> } | null = null

  constructor(
    interpreter: Interpreter,
    { environment, log }: Pick<Settings, 'environment' | 'log'>,
  ) {
    this.#interpreter = interpreter
    this.#environment = environment
    this.#readOnly = new ReadOnly(log)
  }

  /**
   * A promise that resolves on the next event-loop iteration if the time budget for watches is
   * exhausted, or null otherwise.
   */
  get pause(): Promise<void> | null {
    const nowMs = this.#environment.now()
    this.#slice ??= {
      endMs: nowMs + SLICE_MS,
      over: new Promise((resolve) =>
        this.#environment.schedule(() => {
          this.#slice = null
          resolve()
        }),
      ),
    }
    return nowMs < this.#slice.endMs ? null : this.#slice.over
  }

  /**
   * Runs the selector and encodes its result. Selectors are not memoised, because they may depend
   * on external data such as an `AsyncLocalStorage` value.
   */
  select(selector: Selector, isIsolated: boolean): Packed {
    this.#dropOutdated()
    const state = finish(this.#interpreter.view())
    if (!isIsolated) return pack(selector(state as never), 'selection')
    const { value, resolve, source } = this.#readOnly.select(state, selector)
    if (source === undefined) return pack(value, 'selection', { resolve })
    const packed = this.#byObject.get(source) ?? pack(source, 'selection')
    this.#byObject.set(source, packed)
    return packed
  }

  #dropOutdated(): void {
    if (this.#revision === this.#interpreter.revision) return
    this.#revision = this.#interpreter.revision
    this.#byObject = new WeakMap()
  }
}
