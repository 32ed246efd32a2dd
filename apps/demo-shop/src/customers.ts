import { randomInt, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

const AT_A_TIME = 6
/** Few enough that two processes often meet the same new customer at once. */
const PEOPLE = 40

/** Customers who order at random processes, and remember what they were told. */
export class Customers {
  /** The ids of the orders that were accepted. */
  readonly orders: string[] = []
  retries = 0
  readonly #urls: readonly string[]
  readonly #items: readonly string[]
  readonly #shopping: Promise<unknown>
  #isOpen = true

  constructor(urls: readonly string[], items: readonly string[]) {
    this.#urls = urls
    this.#items = items
    this.#shopping = Promise.all(Array.from({ length: AT_A_TIME }, () => this.#shop()))
  }

  async stop(): Promise<void> {
    this.#isOpen = false
    await this.#shopping
  }

  async #shop(): Promise<void> {
    while (this.#isOpen) {
      await this.#order({
        email: `c${randomInt(PEOPLE)}@example.com`,
        item: pick(this.#items),
        count: randomInt(1, 5),
      })
      await sleep(randomInt(200))
    }
  }

  /** Repeats the request, with one idempotency key, until a process answers. */
  async #order(purchase: object): Promise<void> {
    const headers = { 'content-type': 'application/json', 'idempotency-key': randomUUID() }
    for (;;) {
      const { status, text } = await fetch(`${pick(this.#urls)}/orders`, {
        method: 'POST',
        headers,
        body: JSON.stringify(purchase),
      })
        .then(async (response) => ({ status: response.status, text: await response.text() }))
        .catch(() => ({ status: 503, text: '' }))
      if (status === 200) this.orders.push((JSON.parse(text) as { id: string }).id)
      if (status === 200 || status === 409) return
      if (status !== 503) throw new Error(`an order was answered with ${status} ${text}`)
      this.retries += 1
      await sleep(50)
    }
  }
}

function pick(choices: readonly string[]): string {
  return choices[randomInt(choices.length)] as string
}
