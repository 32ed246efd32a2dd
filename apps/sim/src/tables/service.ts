/** A simulated application process. It runs transactions, a queue worker and a live query. */
import { ClientError } from '@coracle/etcd-client'
import {
  type OpenDatabase,
  database,
  queue,
  type QueueDefinition,
  table,
  type TableDefinition,
  TablesError,
  type TransactionTables,
  typed,
} from '@coracle/tables'
import {
  mayWrite,
  type Output,
  type Row,
  ROW_INDEXES,
  runSteps,
  type Step,
  toOutput,
  type VirtualCluster,
  VirtualLink,
} from '@coracle/test-fixtures/tables'
import type { Invariants } from '../harness/invariants.ts'
import type { Cluster, Host } from './cluster.ts'
import {
  DELETED,
  type SerializabilityChecker,
  type LogRow,
  type Operation,
  PREFIX,
} from './serializability-checker.ts'
import { type HeldLock, stealLock } from './lock.ts'
import type { World } from './world.ts'
import type { Writes } from './writes.ts'

type ByNumber<Value, Indexes extends {} = {}> = TableDefinition<{
  key: number
  row: Value
  input: Value
  indexes: Indexes
}>

const TABLES: {
  readonly rows: ByNumber<Row, typeof ROW_INDEXES>
  readonly log: ByNumber<LogRow>
  readonly done: ByNumber<number>
  readonly tokens: TableDefinition<{ key: string; row: number; input: number; indexes: {} }>
  readonly padding: ByNumber<string>
  readonly jobs: QueueDefinition<number>
} = {
  rows: table({ key: typed<number>(), schema: typed<Row>(), indexes: ROW_INDEXES }),
  log: table<LogRow, number>(),
  done: table<number, number>(),
  tokens: table<number>(),
  padding: table<string, number>(),
  jobs: queue<number>(),
}

/** The previous database schema, which has no secondary indexes. */
const EARLIER_TABLES = { ...TABLES, rows: table() } as unknown as typeof TABLES

const MAX_REQUEST_BYTES = 16_384
/** Grace period after a request's timeout before the request is reported as hung. */
const GRACE_MS = 1_002

export interface Dependencies {
  readonly world: World
  readonly cluster: VirtualCluster<Cluster>
  readonly checker: SerializabilityChecker
  readonly invariants: Invariants<Host>
  readonly writes: Writes
}

export interface CallOptions {
  readonly timeoutMs?: number
  /** Aborts the request after this delay. */
  readonly abortMs?: number
  /**
   * Whether to prevent batching by padding the transaction to over half the maximum request size.
   */
  readonly isLarge?: boolean
}

export class Service {
  readonly link: VirtualLink
  readonly db: OpenDatabase<typeof TABLES>
  /** The latest live query result. */
  liveResult: unknown
  readonly #world: World
  readonly #cluster: VirtualCluster<Cluster>
  readonly #invariants: Invariants<Host>
  readonly #writes: Writes
  readonly #checker: SerializabilityChecker
  readonly #calls = new Set<Operation>()

  constructor(
    { world, cluster, checker, invariants, writes }: Dependencies,
    delayMs: number,
    { hasIndexes = true }: { readonly hasIndexes?: boolean } = {},
  ) {
    this.#world = world
    this.#cluster = cluster
    this.#checker = checker
    this.#invariants = invariants
    this.#writes = writes
    this.link = new VirtualLink(world, cluster, delayMs)
    this.link.hasLocalMember = world.random.chance(0.5)
    this.link.onRequest = (fault) => {
      world.tally.messages++
      if (fault !== null) world.record(`fault: ${fault}`, '')
    }
    this.db = database(this.link.client, {
      prefix: PREFIX,
      tables: hasIndexes ? TABLES : EARLIER_TABLES,
      limits: { maxTxnOps: world.plan.maxTxnOps, maxRequestBytes: MAX_REQUEST_BYTES },
      onError: (error) => this.#onError(error),
    })
    world.tally.lives++
  }

  /**
   * Waits for the secondary indexes to be built. Then starts the queue worker and live query, if
   * enabled.
   */
  async start(): Promise<void> {
    await this.db.ready()
    if (!this.#world.plan.hasConsumers) return
    this.#world.spawn(this.#work())
    this.#world.spawn(this.#follow())
  }

  crash(): void {
    this.link.isAlive = false
    for (const operation of this.#calls) this.#checker.end(operation, 'unknown')
  }

  async disconnect(reach: 'refused' | 'silent', ms: number): Promise<void> {
    this.link.reach = reach
    await this.#world.clock.sleep(ms)
    this.link.reach = 'open'
  }

  /**
   * Deletes a row while the database is full. `fillDatabase` exhausts the storage quota.
   *
   * Other transactions record their commit by inserting a `log` row, but a full database rejects
   * inserts. This transaction deletes a marker row from the `tokens` table instead.
   */
  async deleteOnly(key: number, fillDatabase: () => Promise<AsyncDisposable>): Promise<void> {
    const operation = this.#checker.begin([{ type: 'delete', key }])
    const { id } = operation
    const token = `${PREFIX}tokens/${id}`
    await this.#cluster.admin.client.put(token, `${id}`)
    await using _ = await fillDatabase()
    await this.#invariants.track(async (write) => {
      this.#writes.deletions.set(token, write)
      const deleted = this.db.transaction(
        ({ rows, tokens }) => (rows.delete(key), tokens.delete(`${id}`), DELETED),
      )
      const [outcome] = await toOutcome(deleted)
      this.#checker.end(operation, outcome)
      return hasSucceeded(outcome)
    })
  }

  /**
   * Runs a transaction and returns its error code, or null on success. A transaction with an
   * idempotency key is retried if its outcome is unknown.
   */
  async call(steps: readonly Step[], options: CallOptions = {}): Promise<string | null> {
    if (!mayWrite(steps)) return (await this.#run(steps, options))[1]
    let code: string | null = null
    await this.#invariants.track(async (write) => {
      const result = await this.#run(steps, options, write)
      code = result[1]
      return hasSucceeded(result[0])
    })
    return code
  }

  async #run(
    steps: readonly Step[],
    { timeoutMs = 30_000, abortMs, isLarge = false }: CallOptions,
    write?: number,
  ): Promise<[Operation['outcome'], string | null]> {
    const { clock, random } = this.#world
    const held =
      mayWrite(steps) && random.chance(0.15) ? await stealLock(this.link.client) : undefined
    const isQuery = !mayWrite(steps) && random.chance(0.5)
    const consistency = isQuery && random.chance(0.3) ? 'local' : 'linearizable'
    const operation = this.#checker.begin(steps, { caller: this, isLocal: consistency === 'local' })
    const idempotencyKey = mayWrite(steps) && random.chance(0.2) ? `${operation.id}` : undefined
    const stop = new AbortController()
    const options = { timeoutMs, signal: stop.signal }
    if (abortMs !== undefined) clock.after(abortMs, () => stop.abort(new Error('ABORTED')))
    const body = this.#createCallback(operation, { isLarge, held, write })
    const send = (): Promise<Output> =>
      this.#checkTimeout(
        operation,
        timeoutMs,
        isQuery
          ? this.db.read((tables) => body(tables as TransactionTables<typeof TABLES>), {
              ...options,
              consistency,
            })
          : this.db.transaction(body, { ...options, idempotencyKey, held }),
      )
    this.#calls.add(operation)
    const [first, code] = await toOutcome(send(), stop.signal)
    let outcome = first
    if (code === 'OUTCOME_UNKNOWN' && idempotencyKey !== undefined) {
      const [again] = await toOutcome(send(), stop.signal)
      if (hasSucceeded(again)) outcome = again
    }
    if (!this.link.isAlive) return ['unknown', null]
    this.#calls.delete(operation)
    this.#checker.end(operation, outcome)
    if (code !== null) this.#world.coverage.add(`error: ${code}`)
    return [outcome, code]
  }

  #createCallback(
    { id, steps, isLocal }: Operation,
    {
      isLarge,
      held,
      write,
    }: { isLarge: boolean; held: HeldLock | undefined; write: number | undefined },
  ): (tables: TransactionTables<typeof TABLES>) => Promise<Output> {
    const hasJob = this.#world.plan.hasConsumers && this.#world.random.chance(0.2)
    return async (tables) => {
      const output = await runSteps(tables, steps, {
        db: this.db,
        pause: () => this.#pause(),
        consistency: isLocal ? 'local' : 'linearizable',
      })
      if (!mayWrite(steps)) return output
      tables.log.put(id, { id, output, held: held?.createRevision, hasJob, write })
      if (isLarge) tables.padding.put(id, 'x'.repeat(MAX_REQUEST_BYTES / 2))
      if (hasJob) tables.jobs.add(id)
      return output
    }
  }

  #checkTimeout({ id }: Operation, timeoutMs: number, call: Promise<Output>): Promise<Output> {
    let hasEnded = false
    this.#world.clock.after(timeoutMs + GRACE_MS, () => {
      if (!hasEnded && this.link.isAlive)
        this.#world.violated('termination', `call ${id} did not complete within its timeout`)
    })
    return call.finally(() => (hasEnded = true))
  }

  #work(): Promise<void> {
    const { random } = this.#world
    return this.db.work(
      'jobs',
      async (id, { finish }) => {
        if (random.chance(0.5)) await this.#pause()
        if (random.chance(0.05)) await this.disconnect('refused', 1_500)
        if (random.chance(0.1)) throw new Error('the handler has failed')
        await finish(({ done }) => done.put(id, id))
      },
      { concurrency: 2, maxAttempts: Infinity, backoffMs: 1, ttl: 1 },
    )
  }

  async #follow(): Promise<void> {
    for await (const red of this.db.watch(({ rows }) => rows.byColor.list('red'))) {
      this.liveResult = red
      await this.#world.clock.sleep(100)
    }
  }

  async #pause(): Promise<void> {
    const { clock, random, plan } = this.#world
    await clock.sleep(random.exponential(plan.pauseMs))
    if (!this.link.isAlive) await new Promise(() => {})
  }

  #onError({ message }: Error): void {
    this.#world.trace.add(`onError: ${message}`)
    if (/has stopped:|are not ready(?!.*space exceeded)/.test(message))
      this.#world.violated('no unexpected error', message)
  }
}

function hasSucceeded(outcome: Operation['outcome']): boolean {
  return typeof outcome === 'object' && !outcome.hasThrown
}

async function toOutcome(
  call: Promise<Output>,
  signal?: AbortSignal,
): Promise<[Operation['outcome'], string | null]> {
  try {
    return [{ output: await call, hasThrown: false }, null]
  } catch (error) {
    if (signal?.aborted && error === signal.reason) return ['unknown', 'ABORTED']
    if (error instanceof ClientError && error.message.endsWith('space exceeded'))
      return ['failed', 'FULL']
    if ((error as Error).name === 'LockLostError') return ['failed', 'LOCK_LOST']
    const code = error instanceof TablesError ? error.code : null
    if (code === 'OUTCOME_UNKNOWN') return ['unknown', code]
    if (code === 'BUSY' || code === 'TIMEOUT' || code === 'TOO_LARGE') return ['failed', code]
    return [{ output: toOutput(error), hasThrown: true }, null]
  }
}
