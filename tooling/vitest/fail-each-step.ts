/** Tests a procedure with a fault at its first I/O call, then at its second, and so on to the end. */

/** An error fails one call. A crash fails all later calls too, so no cleanup reaches the disk. */
export type Fault = 'error' | 'crash'

export const FAULTS: readonly Fault[] = ['error', 'crash']

/**
 * Runs `trial` once for each step, and finally without a fault. A trial prepares fresh data, calls the
 * procedure in `steps.run`, restarts, and checks an invariant.
 */
export async function failEachStep(
  fault: Fault,
  trial: (steps: Steps) => Promise<void>,
): Promise<void> {
  for (let number = 1; ; number++) {
    const steps = new Steps(fault, number)
    try {
      await trial(steps)
    } catch (cause) {
      throw new Error(`the trial failed (${steps.failure?.message ?? 'no fault'})`, { cause })
    }
    if (steps.failure !== null) continue
    if (number === 1) throw new Error('the procedure has no steps: connect its I/O to `steps`')
    return
  }
}

/** Counts the I/O calls of one trial, and injects its fault. Calls outside `run` never fail. */
export class Steps {
  /** The injected error, once the procedure has reached the failing step. */
  failure: Error | null = null
  readonly #fault: Fault
  readonly #failingStep: number
  #count = 0
  #isRunning = false

  constructor(fault: Fault, failingStep: number) {
    this.#fault = fault
    this.#failingStep = failingStep
  }

  /** Returns whether `procedure` succeeded. It may reject only after the fault. */
  async run(procedure: () => Promise<unknown>): Promise<boolean> {
    this.#isRunning = true
    try {
      await procedure()
      return true
    } catch (error) {
      if (this.failure === null) throw error
      return false
    } finally {
      this.#isRunning = false
    }
  }

  /** Call this before each I/O call. Throws if that call must fail. */
  before(name: string): void {
    if (!this.#isRunning) return
    if (this.failure !== null && this.#fault === 'crash') throw this.failure
    this.#count += 1
    if (this.#count !== this.#failingStep) return
    const message = `injected ${this.#fault} at step ${this.#count}: ${name}`
    this.failure = Object.assign(new Error(message), { code: 'EIO' })
    throw this.failure
  }

  /** Makes steps of these asynchronous methods of `target`. A call can also fail after its effect. */
  intercept<Target>(target: Target, names: readonly (keyof Target & string)[]): Target {
    for (const name of names) {
      const method = target[name] as (...args: unknown[]) => unknown
      target[name] = (async (...args: unknown[]) => {
        this.before(name)
        const result = await method.apply(target, args)
        // A crash at this point leaves the same data as one before the next call.
        if (this.#fault === 'error') this.before(`the end of ${name}`)
        return result
      }) as never
    }
    return target
  }
}
