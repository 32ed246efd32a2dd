/** Serializes async operations in FIFO order. */
export class Mutex {
  #last: Promise<unknown> = Promise.resolve()

  run<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(work)
    this.#last = Promise.allSettled([result])
    return result
  }
}
