import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { REAL_TICKS, until } from '../index.ts'
import { expect } from 'vitest'
import type { Connection, Contacts, Product, Service } from './product.ts'

const FOUNDERS = 3
const WRITE_INTERVAL_MS = 50

/**
 * A test cluster of simulated machines, each with its own address and data directory. Tracks which
 * writes were acknowledged or rejected, so that tests can check for data loss.
 */
export class Fleet implements AsyncDisposable {
  readonly addresses: string[]
  /** Addresses for replacement machines. */
  readonly spares: string[]
  readonly founders: string[]
  readonly first: string
  /** The address of the last machine in `addresses`. */
  readonly last: string
  readonly others: string[]
  readonly running: Map<string, Service> = new Map()
  readonly acknowledged: string[] = []
  /** Log messages and startup errors from all machines. */
  readonly messages: string[] = []
  readonly #refused: string[] = []
  readonly #product: Product<unknown>
  readonly #connection: Connection<unknown>
  readonly #root = mkdtempSync(join(tmpdir(), 'coracle-deployments-'))
  readonly #starts = new Map<string, { aborter: AbortController; ended: Promise<unknown> }>()
  #writes = 0

  /** If `sockets` lists two addresses per machine, the members run Raft in worker threads. */
  constructor(product: Product<unknown>, size: number, sockets?: string[]) {
    this.#product = product
    this.#connection = sockets
      ? { workerThread: true, insecure: true }
      : { network: product.network() }
    const name = (prefix: string): string[] =>
      Array.from({ length: size }, (_, at) => `${prefix}-${at}`)
    this.addresses = sockets?.slice(0, size) ?? name('machine')
    this.spares = sockets?.slice(size) ?? name('new')
    this.first = this.addresses[0] as string
    this.founders = this.addresses.slice(0, FOUNDERS)
    this.last = this.addresses.at(-1) as string
    this.others = this.addresses.slice(0, -1)
  }

  at(address: string): Service {
    return this.running.get(address) ?? expect.unreachable(`${address} is not running`)
  }

  locate(address: string): { readonly location: string } {
    return { location: join(this.#root, address) }
  }

  async start(
    addresses: string[],
    contacts: Contacts = { founders: this.founders },
  ): Promise<void> {
    const log = ({ message }: { message: string }): number => this.messages.push(message)
    const shared = { ...REAL_TICKS, ...contacts, ...this.#connection, log }
    const starts = addresses.map((address) => {
      const aborter = new AbortController()
      const started = this.#product
        .start({ ...shared, ...this.locate(address), address, signal: aborter.signal })
        .then((service) => this.running.set(address, service))
      this.#starts.set(address, { aborter, ended: started.catch(log) })
      return started
    })
    await Promise.all(starts)
  }

  /**
   * Stops the given members concurrently. If a member is still starting, its startup is aborted.
   */
  async stop(addresses: string[]): Promise<void> {
    const stops = addresses.map(async (address) => {
      if (!this.running.has(address)) {
        this.#starts.get(address)?.aborter.abort()
        await this.#starts.get(address)?.ended
      }
      const service = this.running.get(address)
      this.running.delete(address)
      await service?.member.close()
    })
    await Promise.all(stops)
  }

  async wipe(addresses: string[]): Promise<void> {
    for (const address of addresses) await rm(this.locate(address).location, { recursive: true })
  }

  /** Attempts a write and records whether it was acknowledged or rejected. */
  async attempt(service: Service): Promise<void> {
    const word = `word-${this.#writes++}`
    try {
      await service.write(word)
      this.acknowledged.push(word)
    } catch (error) {
      if (this.#product.isRefusal(error)) this.#refused.push(word)
    }
  }

  /**
   * Sends writes to all running members in the background. Dispose the returned object to stop
   * writing.
   */
  load(): AsyncDisposable {
    const ended = new AbortController()
    const writing = (async () => {
      while (!ended.signal.aborted) {
        await Promise.all([...this.running.values()].map((service) => this.attempt(service)))
        await setTimeout(WRITE_INTERVAL_MS)
      }
    })()
    return { [Symbol.asyncDispose]: () => (ended.abort(), writing) }
  }

  /**
   * Asserts that on every running member:
   *
   * - New writes succeed.
   * - Each acknowledged write was applied exactly once.
   * - No rejected write was applied.
   */
  async check(): Promise<void> {
    for (const service of this.running.values())
      await until(async () => {
        const { length } = this.acknowledged
        await this.attempt(service)
        return this.acknowledged.length > length
      })
    for (const service of this.running.values()) {
      const words = await service.readAll()
      const found = new Set(words)
      expect({
        lost: this.acknowledged.filter((word) => !found.has(word)),
        refusedYetApplied: this.#refused.filter((word) => found.has(word)),
        repeated: words.length - found.size,
      }).toEqual({ lost: [], refusedYetApplied: [], repeated: 0 })
    }
  }

  /** Waits for a leader and returns its Raft term. */
  fetchTerm(): Promise<number> {
    return new Promise((resolve, reject) => {
      for (const { member } of this.running.values())
        member.lead(({ term }) => resolve(term)).catch(reject)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop([...this.#starts.keys()])
    await rm(this.#root, { recursive: true })
  }
}
