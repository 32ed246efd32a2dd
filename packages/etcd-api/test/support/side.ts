/** Drives one server in a differential test and normalizes its responses. */
import { codecNamed, METHODS } from '@coracle/etcd-protocol'
import { until } from '@coracle/tooling-test-support'
import { type RawClient, type RawDuplex, text, wireId } from './harness.ts'
import { errorOutcome } from './guarded.ts'
import { KEEP_ALIVE, LEASES, type Step, WATCH } from './random-requests.ts'

/**
 * The base id for helper watchers, which are used to detect when the other watchers have caught up.
 */
const PROBES = 1_000_000
const PROBE_KEY = '~probe'

export interface Side extends Disposable {
  /** Sends a request and returns its response or error, with cluster-specific values removed. */
  take(step: Step): Promise<unknown>
  /** The last store revision seen in a response. */
  readonly revision: number
  /** The watch responses received since the last call to `begin`. */
  readonly watched: Watched
  /** Resolves when all watchers have caught up. */
  settle(): Promise<void>
  /** Deletes all keys and leases, and opens a new watch stream. */
  begin(): Promise<void>
}

export interface Watched {
  /** The responses to creates and cancels, in order. */
  readonly answers: readonly object[]
  /** Each watcher's events and cancellation, in order. */
  readonly told: Readonly<Record<string, readonly object[]>>
}

export function sideOf(client: RawClient): Side {
  return new ClientSide(client)
}

class ClientSide implements Side {
  revision = 1
  readonly #client: RawClient
  readonly #compacted = new Set<number>()
  #stream: WatchStream | null = null

  constructor(client: RawClient) {
    this.#client = client
  }

  /**
   * Returns the watch responses. Delete events at a compacted revision are left out, because etcd
   * did not send them before 3.4.36.
   */
  get watched(): Watched {
    const { answers, told } = this.#stream?.watched ?? { answers: [], told: {} }
    const isForgotten = (event: object): boolean => {
      const { type, kv } = event as { type?: number; kv?: { mod_revision: number } }
      return type === 1 && kv !== undefined && this.#compacted.has(kv.mod_revision)
    }
    const stories = Object.entries(told).map(
      ([id, events]) => [id, events.filter((event) => !isForgotten(event))] as const,
    )
    return { answers, told: Object.fromEntries(stories.filter(([, events]) => events.length > 0)) }
  }

  async take(step: Step): Promise<unknown> {
    if (step.method === WATCH) return this.#watch(step.request)
    try {
      const answer =
        step.method === KEEP_ALIVE ? await this.#keepAlive(step.request) : await this.#call(step)
      if (step.method === 'KV/Compact')
        this.#compacted.add((step.request as { revision: number }).revision)
      return comparable(step.method, answer)
    } catch (error) {
      return errorOutcome(error)
    }
  }

  async begin(): Promise<void> {
    this.#stream?.[Symbol.dispose]()
    this.#stream = null
    const all = { key: Uint8Array.of(0), range_end: Uint8Array.of(0) }
    await this.#call({ method: 'KV/DeleteRange', request: all })
    const revoke = (ID: object): Step => ({ method: 'Lease/LeaseRevoke', request: { ID } })
    await Promise.all(LEASES.map((id) => this.take(revoke(wireId(id)))))
  }

  /**
   * Waits until all watchers have caught up. etcd syncs lagging watchers in periodic passes. One
   * pass may already be under way, so wait for two.
   */
  async settle(): Promise<void> {
    if (this.#stream === null) return
    for (let turn = 0; turn < 2; turn++) {
      await this.#call({ method: 'KV/Put', request: { key: text(PROBE_KEY) } })
      await this.#stream.probe(this.revision)
    }
  }

  [Symbol.dispose](): void {
    this.#stream?.[Symbol.dispose]()
  }

  async #watch(request: object): Promise<void> {
    this.#stream ??= new WatchStream(this.#client.duplex(WATCH))
    await this.#stream.ask(request)
  }

  async #call({ method, request }: Step): Promise<unknown> {
    const { path, requestType, responseType } = schemaOf(method)
    const bytes = codecNamed(requestType).encode(request)
    const answer = await this.#client.bytes(path, bytes, { deadline: Date.now() + 50_000 })
    const decoded = exact(codecNamed(responseType).decode(answer)) as { header?: Header }
    if (decoded.header?.revision !== undefined) this.revision = Number(decoded.header.revision)
    return decoded
  }

  async #keepAlive(request: object): Promise<unknown> {
    using call = this.#client.duplex(KEEP_ALIVE)
    call.send(request)
    return exact(await call.next())
  }
}

interface Header {
  readonly revision?: string
}

interface WatchMessage {
  readonly header: { readonly revision?: number }
  readonly watch_id?: number
  readonly created?: boolean
  readonly canceled?: boolean
  readonly fragment?: boolean
  readonly events?: readonly { readonly kv: { readonly mod_revision: number } }[]
}

class WatchStream implements Disposable {
  readonly watched: { answers: object[]; told: Record<string, object[]> } = {
    answers: [],
    told: {},
  }
  readonly #call: RawDuplex
  readonly #live = new Set<number>()
  /**
   * The watch ids that are in use, so the server will respond to a cancel request for them. This
   * includes watches that failed because of compaction.
   */
  readonly #taken = new Set<number>()
  readonly #last = new Map<number, number>()
  #answers = 0
  #probes = 0
  #probesTold = 0
  #failure: Error | null = null

  constructor(call: RawDuplex) {
    this.#call = call
    this.#read().catch((error: unknown) => {
      this.#failure = error as Error
    })
  }

  /** Sends a request and waits for the response, if one is expected. */
  async ask(request: object): Promise<void> {
    const { cancel_request } = request as { cancel_request?: { watch_id: number } }
    const isAnswered =
      'create_request' in request ||
      (cancel_request !== undefined && this.#taken.has(cancel_request.watch_id))
    const answers = this.#answers + (isAnswered ? 1 : 0)
    this.#call.send(request)
    await this.#until(() => this.#answers >= answers)
  }

  async probe(startRevision: number): Promise<void> {
    const watch_id = PROBES + this.#probes++
    const key = text(PROBE_KEY)
    this.#call.send({ create_request: { key, watch_id, start_revision: startRevision } })
    await this.#until(() => this.#probesTold >= this.#probes)
    this.#call.send({ cancel_request: { watch_id } })
  }

  [Symbol.dispose](): void {
    this.#call[Symbol.dispose]()
  }

  async #until(holds: () => boolean): Promise<void> {
    await until('the watch stream answers', () => {
      if (holds()) return true
      if (this.#failure !== null) throw this.#failure
      return false
    })
  }

  async #read(): Promise<void> {
    for (;;) this.#take((await this.#call.next()) as unknown as WatchMessage)
  }

  #take(message: WatchMessage): void {
    const { header, watch_id: id = 0, events } = message
    if (id >= PROBES) this.#probesTold += events === undefined ? 0 : 1
    else if (events !== undefined) this.#tell(id, message)
    else if (message.created || message.canceled) {
      const answer = { ...message, header: header.revision }
      // A watch can be cancelled by compaction at any time, so record that with its events rather
      // than with the responses to requests.
      if ('compact_revision' in message) (this.watched.told[id] ??= []).push(answer)
      else this.#answer(id, message, answer)
      if (message.canceled) this.#live.delete(id)
    }
  }

  #answer(id: number, message: WatchMessage, answer: object): void {
    if (!message.created) this.#taken.delete(id)
    else if (!message.canceled) {
      this.#live.add(id)
      this.#taken.add(id)
    }
    this.watched.answers.push(answer)
    this.#answers += 1
  }

  /** Servers may batch revisions differently, but must not split a revision across messages. */
  #tell(id: number, { header, fragment, events = [] }: WatchMessage): void {
    const story = (this.watched.told[id] ??= [])
    const revisions = events.map(({ kv }) => kv.mod_revision)
    const [first = 0, last = 0] = [revisions[0], revisions.at(-1)]
    if (!this.#live.has(id)) story.push({ error: 'an event for nobody' })
    if (first <= (this.#last.get(id) ?? 0)) story.push({ error: 'a revision in two messages' })
    if ((header.revision ?? 0) < last) story.push({ error: 'an event from the future' })
    if (!fragment) this.#last.set(id, last)
    story.push(...events)
  }
}

function comparable(method: string, answer: unknown): unknown {
  const { header, ...rest } = answer as {
    header?: Header
    keys?: string[]
    TTL?: string
    grantedTTL?: string
  }
  const same = { ...rest, header: header?.revision }
  if (method !== 'Lease/LeaseTimeToLive') return same
  // The remaining TTL depends on each server's clock, and etcd returns lease keys unordered.
  const { TTL, grantedTTL, keys } = rest
  const elapsed = Number(grantedTTL) - Number(TTL)
  const isRecent = Number(TTL) > 0 && elapsed >= 0 && elapsed < 60
  return { ...same, TTL: isRecent ? 'nearly all' : TTL, keys: keys?.toSorted() }
}

/**
 * Converts a value losslessly for comparison: bytes become Latin-1 strings, and 64-bit integers
 * become decimal strings.
 */
export function exact(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(exact)
  if (value instanceof Uint8Array) return `${value.length}:${Buffer.from(value).toString('latin1')}`
  if (value === null || typeof value !== 'object') return String(value)
  if ('low' in value && 'high' in value) {
    const { low, high, unsigned } = value as { low: number; high: number; unsigned: boolean }
    const bits = (BigInt(high) << 32n) | BigInt(low >>> 0)
    return String(unsigned ? BigInt.asUintN(64, bits) : BigInt.asIntN(64, bits))
  }
  const fields = Object.entries(value).filter(([, field]) => field !== null)
  return Object.fromEntries(
    fields
      .filter(([, field]) => !(Array.isArray(field) && field.length === 0))
      .map(([name, field]) => [name, exact(field)]),
  )
}

const schemas = new Map(
  METHODS.map((schema) => {
    const { service, method } = schema
    return [
      `${service.slice(service.indexOf('.') + 1)}/${method}`,
      { ...schema, path: `/${service}/${method}` },
    ]
  }),
)

function schemaOf(name: string) {
  const schema = schemas.get(name)
  if (schema === undefined) throw new Error(`no method ${name}`)
  return schema
}
