/**
 * Generates 100 writes per second. Most values are a few kB, some are 900 kB, and some have a
 * lease.
 */
import { etcdClient } from '@coracle/etcd-client'
import { Violation } from '../report.ts'

/**
 * An application that uses the cluster. It must be restarted to switch to the target cluster's
 * endpoints.
 */
export interface Application extends AsyncDisposable {
  /** Resolves with the revision of the write. */
  write(name: string, value: string): Promise<number>
  /** Writes an event with a TTL. */
  writeEvent(name: string): Promise<unknown>
  /** Returns the object's modification revision, or 0 if it does not exist. */
  revisionOf(name: string): Promise<number>
}

export function plainApplication(endpoints: readonly string[]): Application {
  const client = etcdClient({ endpoints })
  return {
    write: async (name, value) => (await client.put(`objects/${name}`, value)).revision,
    writeEvent: async (name) =>
      client.put(`events/${name}`, '', { lease: await client.leases.grant(3) }),
    revisionOf: async (name) => (await client.get(`objects/${name}`))?.modRevision ?? 0,
    [Symbol.asyncDispose]: () => client.close(),
  }
}

const INTERVAL_MS = 10
const MAX_IN_FLIGHT = 200
const OBJECTS = 499

export class Load implements AsyncDisposable {
  readonly #application: Application
  readonly #revisions = new Map<string, number>()
  readonly #inFlight = new Set<Promise<unknown>>()
  readonly #begun = performance.now()
  readonly #timer = setInterval(() => this.#sendDue(), INTERVAL_MS)
  readonly #failures: unknown[] = []
  #acknowledged = 0
  #count = 0

  constructor(application: Application) {
    this.#application = application
  }

  /** Acknowledged writes per second. */
  get rate(): number {
    return Math.round((1_000 * this.#acknowledged) / (performance.now() - this.#begun))
  }

  get summary(): string {
    const { length } = this.#failures
    const example = length > 0 ? `, the first with ${String(this.#failures[0]).trim()}` : ''
    return `${this.rate} writes/s; ${length} have failed${example}`
  }

  /** Checks through `application` that no acknowledged write was lost. */
  async checkAt(application: Application): Promise<void> {
    for (const [name, revision] of this.#revisions)
      if ((await application.revisionOf(name)) < revision)
        throw new Violation('no acknowledged write is lost', `${name} lacks revision ${revision}`)
  }

  #sendDue(): void {
    for (; this.#count * INTERVAL_MS < performance.now() - this.#begun; this.#count++) {
      if (this.#inFlight.size >= MAX_IN_FLIGHT) continue
      const write: Promise<unknown> = this.#write(this.#count)
        .then(
          () => (this.#acknowledged += 1),
          (error: unknown) => this.#failures.push(error),
        )
        .finally(() => this.#inFlight.delete(write))
      this.#inFlight.add(write)
    }
  }

  async #write(count: number): Promise<unknown> {
    if (count % 20 === 1) return this.#application.writeEvent(`event-${count}`)
    const isLarge = count % 300 === 0
    const name = isLarge ? `large-${count % 7}` : `small-${count % OBJECTS}`
    const value = `${performance.now()}`.padEnd(isLarge ? 900_000 : 1_000 * (1 + (count % 4)), 'x')
    const revision = await this.#application.write(name, value)
    return this.#revisions.set(name, Math.max(revision, this.#revisions.get(name) ?? 0))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer)
    await Promise.all(this.#inFlight)
  }
}
