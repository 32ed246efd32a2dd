/** A queue, as one attempt sees it. */
import { checkOptions, checkType } from '../base/checks.ts'
import { prefixRange } from '../format/keys.ts'
import { type Context, formatValue, write } from '../tables/context.ts'
import type { ListOptions } from '../tables/definition.ts'
import { planListing } from '../tables/listing.ts'
import { validate } from '../tables/schema.ts'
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

  async list(options: { readonly limit?: number } = {}): Promise<Job[]> {
    checkOptions('the options of list', options, ['limit'])
    return await this.#list(this.#layout.jobs, options)
  }

  async listDead(
    options: { readonly limit?: number; readonly after?: string } = {},
  ): Promise<Job[]> {
    checkOptions('the options of listDead', options, ['limit', 'after'])
    return await this.#list(this.#layout.dead, options)
  }

  async retry(id: string): Promise<boolean> {
    const job = await this.#takeDead(id)
    if (job !== undefined) this.#enqueue({ id, payload: job.payload, attempts: 0 }, 0)
    return job !== undefined
  }

  async discard(id: string): Promise<boolean> {
    return (await this.#takeDead(id)) !== undefined
  }

  #enqueue(job: Job, delayMs: number): void {
    const key = this.#layout.job(Math.ceil(Date.now() + delayMs), job.id)
    write(this.#context, key, formatValue(this.#context.store, this.#name, job, SPARE_BYTES))
  }

  async #takeDead(id: string): Promise<Job | undefined> {
    checkType('id', id, 'string')
    const key = this.#layout.deadJob(id)
    const text = await this.#context.attempt.get(key)
    if (text === undefined) return undefined
    write(this.#context, key, undefined)
    return parseJob(key, text)
  }

  async #list(space: string, options: ListOptions<string, string>): Promise<Job[]> {
    const locate = (id: string): string => this.#layout.deadJob(id)
    const listing = planListing(prefixRange(space), options, { bound: locate, cursor: locate })
    const found = await this.#context.attempt.scan(listing.range, listing)
    return found.map(([key, text]) => parseJob(key, text))
  }
}
