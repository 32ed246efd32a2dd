/** Puts the parts of a database together, without the types of its tables. */
import type { EtcdClient } from '@coracle/etcd-client'
import { captureContext, detached } from '@coracle/etcd-client/carrier'
import { checkLimit, checkOptions, checkSignal, checkType } from './base/checks.ts'
import { TablesError } from './base/errors.ts'
import { persist, Scope, Tasks, unlessAborted } from './base/waiting.ts'
import type { Attempt, Body } from './commit/attempt.ts'
import type { Patience } from './commit/call.ts'
import { Changes } from './commit/changes.ts'
import { Scheduler } from './commit/scheduler.ts'
import type { Store } from './commit/store.ts'
import { formatIndexName } from './format/catalog.ts'
import { isPlainObject, parseJson } from './format/json.ts'
import { encodeKey } from './format/keys.ts'
import {
  type DatabaseOptions,
  DEFAULT_TIMEOUT_MS,
  type Definitions,
  openStore,
  type ReadOptions,
  type TransactionOptions,
} from './options.ts'
import type { WorkOptions } from './queues/definition.ts'
import { QueueHandle } from './queues/queue-handle.ts'
import { type Handler, Worker, type Workplace } from './queues/worker.ts'
import { checkFormat, type Context, formatValue } from './tables/context.ts'
import type { IndexOptions } from './tables/definition.ts'
import { maintainIndexes } from './tables/entries.ts'
import { type DeclaredIndex, declareIndexes, dropIndex, fillIndex } from './tables/indexing.ts'
import { TableHandle } from './tables/table-handle.ts'

type Handles = Record<string, TableHandle | QueueHandle>
type UserBody = (tables: Handles) => unknown
type Stoppable = Pick<ReadOptions, 'signal'>

export class OpenDatabase {
  readonly #store: Store
  readonly #scheduler: Scheduler
  readonly #changes: Changes
  readonly #definitions: readonly (readonly [string, Definitions[string]])[]
  readonly #indexes: readonly DeclaredIndex[]
  readonly #timeoutMs: number
  /** Ends workers, live queries and the filling of indexes. */
  readonly #closing = new Scope()
  readonly #closed = new Scope()
  readonly #workers = new Tasks()
  readonly #calls = new Tasks()
  #isAccepting = true
  #whenClosed: Promise<void> | undefined
  /** These two are null after a failure, so that the next call tries again. */
  #declaring: Promise<unknown> | null = null
  #filling: Promise<void> | null = null
  #isDeclared: boolean

  constructor(etcd: EtcdClient, options: DatabaseOptions) {
    this.#store = openStore(etcd, options, this.#closed.signal)
    this.#scheduler = new Scheduler(this.#store)
    this.#changes = new Changes(this.#store)
    this.#definitions = Object.entries(options.tables)
    this.#indexes = listIndexes(options.tables)
    this.#timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS
    this.#isDeclared = this.#indexes.length === 0
    detached(() => this.#fill()).catch((error: unknown) => {
      if (!this.#closing.signal.aborted) this.#store.report('the indexes are not ready', error)
    })
  }

  async transaction(body: UserBody, options: TransactionOptions = {}): Promise<unknown> {
    checkType('body', body, 'function')
    checkOptions('options', options, ['signal', 'timeoutMs', 'idempotencyKey'])
    const { idempotencyKey } = options
    const run: Body = (attempt) => this.#runBody(attempt, body)
    const once = idempotencyKey === undefined ? run : this.#once(idempotencyKey, run)
    return await this.#submit('transact', once, options)
  }

  async read(query: UserBody, options: ReadOptions = {}): Promise<unknown> {
    checkType('query', query, 'function')
    checkOptions('options', options, ['signal', 'timeoutMs'])
    return await this.#submit('read', (attempt) => this.#runQuery(attempt, query), options)
  }

  watch(query: UserBody, options: Stoppable = {}): AsyncIterable<unknown> {
    checkType('query', query, 'function')
    this.#checkStoppable(options)
    // A generator goes on in the context of whoever asks for its next result.
    const inContext = captureContext()
    const bound: UserBody = (tables) => inContext(() => query(tables))
    return {
      [Symbol.asyncIterator]: () => {
        const left = new AbortController()
        const results = this.#follow(bound, left.signal, options.signal)
        const leave = results.return.bind(results)
        // A generator would first wait for its next result, which may never come.
        results.return = (value) => {
          left.abort()
          return leave(value)
        }
        return results
      },
    }
  }

  async work(name: string, handler: Handler<Handles>, options: WorkOptions = {}): Promise<void> {
    if (!this.#definitions.some(([each, { kind }]) => each === name && kind === 'queue'))
      throw new TypeError(`${name} is not a queue of this database`)
    const place: Workplace<Handles> = {
      store: this.#store,
      scheduler: this.#scheduler,
      changes: this.#changes,
      transact: (first, body) =>
        this.#submit(
          'transact',
          (attempt) => first(attempt).then(() => this.#runBody(attempt, body)),
          {},
        ),
    }
    const worker = new Worker(place, name, handler, options)
    this.#checkOpen()
    using scope = new Scope(this.#closing.signal, options.signal)
    const working = worker.run(scope.signal)
    this.#workers.add(working)
    await working
  }

  async ready(options: Stoppable = {}): Promise<void> {
    this.#checkStoppable(options)
    await unlessAborted(this.#fill(), options.signal)
  }

  async dropIndex(name: string, options: Stoppable = {}): Promise<void> {
    if (typeof name !== 'string' || !/^[\w-]+\.[\w-]+$/.test(name))
      throw new TypeError(`name must be that of an index as table.index, not ${name}`)
    if (this.#indexes.some((index) => formatIndexName(index) === name))
      throw new TypeError(`${name} is declared here: remove its declaration before you drop it`)
    this.#checkStoppable(options)
    await dropIndex(this.#store, name, options.signal)
  }

  close(): Promise<void> {
    return (this.#whenClosed ??= this.#close())
  }

  async #close(): Promise<void> {
    this.#closing.abort(closedError())
    // Handlers may need transactions to end.
    if (!this.#workers.isEmpty) await this.#workers.settled()
    this.#isAccepting = false
    await this.#calls.settled()
    this.#closed.abort(closedError())
    await this.#store.tasks.settled()
    await this.#scheduler.close()
  }

  #submit(
    how: 'transact' | 'read',
    body: Body,
    { signal, timeoutMs = this.#timeoutMs }: ReadOptions,
  ): Promise<unknown> {
    checkSignal(signal)
    checkLimit('timeoutMs', timeoutMs, 1)
    this.#checkOpen()
    signal?.throwIfAborted()
    const patience: Patience = { signal, timeoutMs }
    const call = this.#scheduler[how](
      body,
      patience,
      this.#isDeclared ? undefined : this.#declare(),
    )
    this.#calls.add(call)
    return call
  }

  async #runBody(attempt: Attempt, body: UserBody): Promise<unknown> {
    const context: Context = { store: this.#store, attempt, mayWrite: true }
    let result: unknown
    try {
      result = await body(this.#createHandles(context))
    } finally {
      context.mayWrite = false
      checkFormat(context)
    }
    // Code that the body has not awaited may still try to write. Half of a body must not commit.
    await attempt.finishReads()
    if (attempt.writes.size > 0) await maintainIndexes(context)
    if (context.refusal) throw context.refusal
    return result
  }

  async #runQuery(attempt: Attempt, query: UserBody): Promise<unknown> {
    const context = { store: this.#store, attempt, mayWrite: false }
    try {
      return await query(this.#createHandles(context))
    } finally {
      checkFormat(context)
    }
  }

  #createHandles(context: Context): Handles {
    const handles: Handles = {}
    for (const [name, definition] of this.#definitions)
      handles[name] =
        definition.kind === 'table'
          ? new TableHandle(context, name, definition)
          : new QueueHandle(context, name, definition)
    return handles
  }

  /** The result is a row like any other, so two transactions with one key conflict. */
  #once(idempotencyKey: string, body: Body): Body {
    checkType('idempotencyKey', idempotencyKey, 'string')
    if (idempotencyKey === '') throw new RangeError('idempotencyKey must not be empty')
    const key = this.#store.layout.results + encodeKey(idempotencyKey)
    return async (attempt) => {
      const known = await attempt.get(key)
      if (known !== undefined) return parseResult(key, known)
      const result = await body(attempt)
      attempt.set(key, formatValue(this.#store, 'transaction', { result }))
      return result
    }
  }

  async *#follow(
    query: UserBody,
    ...stops: (AbortSignal | undefined)[]
  ): AsyncGenerator<unknown, void> {
    using scope = new Scope(this.#closing.signal, ...stops)
    const { signal } = scope
    const run: Body = async (attempt) => ({ attempt, result: await this.#runQuery(attempt, query) })
    try {
      while (!signal.aborted) {
        const latest = await this.#submit('read', run, { signal, timeoutMs: Infinity })
        const { attempt, result } = latest as { attempt: Attempt; result: unknown }
        yield result
        await this.#changes.wait(attempt, signal)
      }
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }

  /** Calls wait for this, so that none of them writes past a unique index of a new table. */
  #declare(): Promise<unknown> {
    const body: Body = (attempt) =>
      declareIndexes({ store: this.#store, attempt, mayWrite: true }, this.#indexes)
    const { signal } = this.#closed
    const declare = (): Promise<unknown> =>
      this.#scheduler.transact(body, { signal, timeoutMs: Infinity })
    return (this.#declaring ??= persist(declare, signal).then(
      () => (this.#isDeclared = true),
      (error: unknown) => {
        this.#declaring = null
        throw error
      },
    ))
  }

  #fill(): Promise<void> {
    const fillAll = async (): Promise<void> => {
      const { signal } = this.#closing
      if (!this.#isDeclared) await unlessAborted(this.#declare(), signal)
      // An index that cannot be filled must not hold up the others.
      const fills = this.#indexes.map((index) =>
        fillIndex(this.#store, this.#scheduler, formatIndexName(index), signal),
      )
      await Promise.allSettled(fills)
      await Promise.all(fills)
    }
    if (this.#filling === null) {
      this.#filling = fillAll().catch((error: unknown) => {
        this.#filling = null
        throw error
      })
      this.#store.tasks.add(this.#filling)
    }
    return this.#filling
  }

  #checkStoppable(options: Stoppable): void {
    checkOptions('options', options, ['signal'])
    checkSignal(options.signal)
    this.#checkOpen()
  }

  #checkOpen(): void {
    if (!this.#isAccepting) throw closedError()
  }
}

function closedError(): TablesError {
  return new TablesError('CLOSED', 'the database is closed')
}

function parseResult(key: string, text: string): unknown {
  const stored = parseJson(key, text)
  if (isPlainObject(stored)) return stored['result']
  throw new TablesError(
    'UNREADABLE',
    `the value of the key ${key} is not the result of a transaction`,
  )
}

function listIndexes(tables: Definitions): DeclaredIndex[] {
  return Object.entries(tables).flatMap(([table, definition]) => {
    const indexes = (definition.kind === 'table' ? definition.indexes : {}) as Record<
      string,
      IndexOptions
    >
    return Object.entries(indexes).map(([name, { on, unique = false }]) => ({
      table,
      name,
      on,
      unique,
    }))
  })
}
