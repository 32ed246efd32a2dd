/** A queue, as one attempt sees it. */
import { checkOptions, checkType } from '../base/checks.ts'
import type { Draft } from '../commit/draft.ts'
import { prefixRange } from '../format/keys.ts'
import type { Context } from '../tables/context.ts'
import type { ListOptions } from '../tables/definition.ts'
import { planListing } from '../tables/listing.ts'
import { validate } from '../tables/schema.ts'
import { formatValue } from '../tables/values.ts'
import type { Job, Queue, QueueDefinition } from './definition.ts'
import { nextJobId, parseJob, QueueLayout } from './jobs.ts'

/** A job that fails is written again with its error, which must fit too. */
const SPARE_BYTES = 8_192

export class QueueHandle implements Queue {
  readonly #context: Context
  readonly #name: string
  readonly #definition: QueueDefinition
  readonly #layout: QueueLayout

  constructor(context: Context, name: string, definition: QueueDefinition) {
    this.#context = context
    this.#name = name
    this.#definition = definition
    this.#layout = new QueueLayout(context.store.layout, name)
  }

  add(input: unknown, options: { readonly delayMs?: number } = {}): string {
    checkOptions('the options of add', options, ['delayMs'])
    const { delayMs = 0 } = options
    checkType('delayMs', delayMs, 'number')
    if (!Number.isFinite(delayMs)) throw new RangeError(`delayMs must be finite, not ${delayMs}`)
    const payload = validate(`${this.#name}.payload`, this.#definition.schema, input)
    const id = nextJobId()
    this.#enqueue({ id, payload, attempts: 0 }, delayMs)
    return id
  }

  list(options: { readonly limit?: number } = {}): Promise<Job[]> {
    return this.#context.read((draft) => {
      checkOptions('the options of list', options, ['limit'])
      return this.#list(draft, this.#layout.jobs, options)
    })
  }

  listDead(options: { readonly limit?: number; readonly after?: string } = {}): Promise<Job[]> {
    return this.#context.read((draft) => {
      checkOptions('the options of listDead', options, ['limit', 'after'])
      return this.#list(draft, this.#layout.dead, options)
    })
  }

  retry(id: string): Promise<boolean> {
    return this.#takeDead(id, ({ payload }) => this.#enqueue({ id, payload, attempts: 0 }, 0))
  }

  discard(id: string): Promise<boolean> {
    return this.#takeDead(id, () => {})
  }

  #enqueue(job: Job, delayMs: number): void {
    const { store } = this.#context
    const key = this.#layout.job(Math.ceil(store.clock.date() + delayMs), job.id)
    this.#context.write(key, formatValue(store, this.#name, job, SPARE_BYTES))
  }

  #takeDead(id: string, use: (job: Job) => void): Promise<boolean> {
    return this.#context.read(async (draft) => {
      checkType('id', id, 'string')
      const key = this.#layout.deadJob(id)
      const text = await draft.get(key)
      if (text === undefined) return false
      this.#context.write(key, undefined)
      use(parseJob(key, text))
      return true
    })
  }

  async #list(draft: Draft, space: string, options: ListOptions<string, string>): Promise<Job[]> {
    const locate = (id: string): string => this.#layout.deadJob(id)
    const listing = planListing(prefixRange(space), options, { bound: locate, cursor: locate })
    const found = await draft.scan(listing.range, listing)
    return await draft.store.pacer.map(found, ([key, text]) => parseJob(key, text))
  }
}
