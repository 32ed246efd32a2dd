import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Order } from './seats.ts'

const CUSTOMERS = 6
/** Customers choose from a small range of seats to create contention. */
const WANTED_SEATS = 12

/** Simulates customers competing for seats and records the responses. */
export class Customers {
  /** Seat numbers of confirmed purchases. */
  readonly bought: number[] = []
  holdsGranted = 0
  retries = 0
  readonly #urls: () => readonly string[]
  readonly #shopping: Promise<unknown>
  #visits = 0
  #isOpen = true

  constructor(urls: () => readonly string[]) {
    this.#urls = urls
    this.#shopping = Promise.all(Array.from({ length: CUSTOMERS }, () => this.#shop()))
  }

  async stop(): Promise<void> {
    this.#isOpen = false
    await this.#shopping
  }

  async #shop(): Promise<void> {
    while (this.#isOpen) {
      await sleep(randomInt(100))
      const seat = 1 + this.holdsGranted + randomInt(WANTED_SEATS)
      const order = { seat, customer: `c${this.#visits++}` }
      if (!(await this.#post('hold', order))) continue
      const walksAway = this.holdsGranted++ % 5 === 0
      if (!walksAway && (await this.#post('buy', order))) this.bought.push(seat)
    }
  }

  /** Retries the request on random instances until it gets a definite result. */
  async #post(action: string, { seat, customer }: Order): Promise<boolean> {
    const request = { method: 'POST', headers: { 'idempotency-key': `${action} ${customer}` } }
    for (;;) {
      const urls = this.#urls()
      const url = `${urls[randomInt(urls.length)]}/${action}?seat=${seat}&customer=${customer}`
      const status = await statusOf(url, request).catch(() => 503)
      if (status === 200 || status === 409) return status === 200
      if (status !== 503) throw new Error(`${url} answered ${status}`)
      this.retries += 1
      await sleep(20)
    }
  }
}

async function statusOf(url: string, request: RequestInit): Promise<number> {
  const response = await fetch(url, request)
  await response.arrayBuffer()
  return response.status
}
