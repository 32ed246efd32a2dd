/** The application's clients, which retry each write until they know its revision. */
import type { Dependencies } from './dependencies.ts'
import { APPLIED, counterKey, type Write, WRITERS } from './history.ts'

const KEYS_PER_WRITER = 6

export class Writers {
  readonly #deployment: Dependencies
  /** The number of queued writes, by writer. */
  readonly #queued = new Map<string, number>()

  constructor(deployment: Dependencies) {
    this.#deployment = deployment
  }

  get isIdle(): boolean {
    return this.#queued.size === 0
  }

  /** Queues writes, which a random writer sends one after the other. */
  add(count: number): void {
    const { world } = this.#deployment
    const writer = world.random.pick(WRITERS)
    const queued = this.#queued.get(writer)
    this.#queued.set(writer, (queued ?? 0) + count)
    if (queued === undefined) world.spawn(this.#drain(writer))
  }

  async #drain(writer: string): Promise<void> {
    for (let done = 0; done < (this.#queued.get(writer) ?? 0); done++)
      await this.#deployment.invariants.track((number) => this.#write(writer, number))
    this.#queued.delete(writer)
  }

  /** Returns false if the cluster was restored before the write was acknowledged. */
  async #write(writer: string, number: number): Promise<boolean> {
    const deployment = this.#deployment
    const { world, history } = deployment
    const counter = counterKey(writer)
    const writes = history.writesOf(writer)
    const before = writes.length
    const write = this.#draw(writer, before + 1)
    writes.push(write)
    const txn = {
      compare: [before === 0 ? { key: counter, version: 0 } : { key: counter, value: `${before}` }],
      success: [
        ...Array.from(write.changes, ([key, value]) =>
          value === null ? { delete: key } : { put: key, value },
        ),
        { put: `${APPLIED}${number}`, value: '' },
      ],
      failure: [{ get: counter }],
    }
    while (deployment.history === history) {
      const outcome = await deployment.call(history, (client) => client.txn(txn))
      if (outcome === null) continue
      const [found] = outcome.succeeded ? [] : (outcome.results[0] ?? [])
      write.revision = found?.modRevision ?? outcome.revision
      write.acknowledgedAt = world.timeOfDay()
      world.record('write', `${writer}${before + 1} at revision ${write.revision}`)
      return true
    }
    return false
  }

  #draw(writer: string, number: number): Write {
    const { random, timeOfDay } = this.#deployment.world
    const changes = new Map<string, string | null>([[counterKey(writer), `${number}`]])
    for (let count = random.whole(1, 2); count > 0; count--) {
      const value = `${random.next()}`.padEnd(random.pick([20, 1_000]))
      changes.set(
        `${writer}/${random.whole(1, KEYS_PER_WRITER)}`,
        random.chance(0.2) ? null : value,
      )
    }
    return { changes, sentAt: timeOfDay(), acknowledgedAt: Infinity, revision: null }
  }
}
