import { randomInt, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

const AT_A_TIME = 6
/** Kept small so that instances often race to create the same customer. */
const PEOPLE = 40
/** Orders per request during the overload test. Batching amortizes the HTTP overhead. */
const LINES = 50
const RUSH_MS = 3_000

interface Line {
  readonly id?: string
  readonly code?: string
}

/** Overload test results. Throughput is in orders per second. */
interface Rush {
  readonly capacity: number
  readonly rate: number
  readonly refused: number
}

/** Simulates customers ordering from random instances and records the responses. */
export class Customers {
  /** Maps each accepted order ID to the customer's email address. */
  readonly orders = new Map<string, string>()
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

  /**
   * Measures one instance's throughput, then applies ten times that load. Rejected orders are not
   * retried.
   */
  async rush(url: string, item: string): Promise<Rush> {
    const order = (): Promise<readonly Line[]> => this.#orderList(url, item)
    const countAccepted = (lines: readonly Line[]): number => lines.filter(({ id }) => id).length
    const quiet: Line[] = []
    const keepOrdering = async (end: number): Promise<void> => {
      while (performance.now() < end) quiet.push(...(await order()))
    }
    const began = performance.now()
    await Promise.all([keepOrdering(began + 1_000), keepOrdering(began + 1_000)])
    const rushed = performance.now()
    const capacity = (1_000 * countAccepted(quiet)) / (rushed - began)
    const lists: Promise<readonly Line[]>[] = []
    for (let ms = 0; ms < RUSH_MS; ms = performance.now() - rushed) {
      while (lists.length * LINES < (10 * capacity * ms) / 1_000) lists.push(order())
      await sleep(10)
    }
    const lines = (await Promise.all(lists)).flat()
    const accepted = countAccepted(lines)
    const rate = (1_000 * accepted) / (performance.now() - rushed)
    return { capacity, rate, refused: lines.length - accepted }
  }

  async #shop(): Promise<void> {
    while (this.#isOpen) {
      await this.#order({ item: pick(this.#items), count: randomInt(1, 5) })
      await sleep(randomInt(200))
    }
  }

  /** Places an order, retrying with the same idempotency key until it gets a definite result. */
  async #order(purchase: object): Promise<void> {
    const request = toRequest(purchase)
    for (;;) {
      const { status, text } = await fetch(`${pick(this.#urls)}/orders`, request)
        .then(async (response) => ({ status: response.status, text: await response.text() }))
        .catch(() => ({ status: 503, text: '' }))
      if (status === 200)
        this.orders.set((JSON.parse(text) as { id: string }).id, request.headers['x-user'])
      if (status === 200 || status === 409) return
      if (status !== 503) throw new Error(`an order was answered with ${status} ${text}`)
      this.retries += 1
      await sleep(50)
    }
  }

  /**
   * Places a batch of orders, retrying while any outcome is unknown. Accepted orders keep their
   * IDs.
   */
  async #orderList(url: string, item: string): Promise<readonly Line[]> {
    const request = toRequest(Array.from({ length: LINES }, () => ({ item, count: 1 })))
    const lines: Line[] = []
    do {
      const response = await fetch(`${url}/order-lists`, request)
      if (!response.ok)
        throw new Error(`a list of orders was answered with ${await response.text()}`)
      for (const [at, line] of ((await response.json()) as Line[]).entries())
        if (line.id !== undefined || lines[at] === undefined) lines[at] = line
    } while (lines.some(({ code }) => code === 'OUTCOME_UNKNOWN'))
    for (const { id } of lines) if (id !== undefined) this.orders.set(id, request.headers['x-user'])
    return lines
  }
}

function toRequest(body: object) {
  const headers = {
    'content-type': 'application/json',
    'idempotency-key': randomUUID(),
    'x-user': `c${randomInt(PEOPLE)}@example.com`,
  }
  return { method: 'POST', headers, body: JSON.stringify(body) }
}

function pick(choices: readonly string[]): string {
  return choices[randomInt(choices.length)] as string
}
