import { deserialize, serialize } from 'node:v8'
import { ClientError, Code } from '@coracle/etcd-client'
import type { KvPair, KvTxn, KvTxnOutcome } from '@coracle/kv-state-machine'
import { type KvClient, REQUEST_TIMEOUT_MS, type WatchEvent } from '../kv-client.ts'
import { backOff } from '../load/back-off.ts'
import type { Failure, GroupOperations, Operations, Reply } from './operations.ts'

type Requests = Operations & GroupOperations
type Result<Name extends keyof Requests> = Awaited<ReturnType<Requests[Name]>>

/** The documentation guarantees that a write had no effect after these errors. */
const NOT_APPLIED: ReadonlySet<Failure['code']> = new Set([
  'NOT_LEADER',
  'PROPOSAL_DROPPED',
  'LEASE_NOT_FOUND',
])

/** A client for the front end of one store member. It never retries a request. */
export class StoreClient implements KvClient {
  readonly leases: KvClient['leases'] = {
    grant: (ttlSeconds) => this.call('grant', [ttlSeconds]),
    renew: (id) => this.call('renew', [id]),
  }
  readonly #url: string

  constructor(url: string) {
    this.#url = url
  }

  /** Returns a client for another Raft group of the same process. */
  inGroup(name: string): StoreClient {
    return new StoreClient(`${this.#url}/${name}`)
  }

  async call<Name extends keyof Requests>(
    name: Name,
    args: Parameters<Requests[Name]>,
    timeoutMs: number = REQUEST_TIMEOUT_MS,
  ): Promise<Result<Name>> {
    const body = await this.#post(name, args, AbortSignal.timeout(timeoutMs))
      .then((response) => response.arrayBuffer())
      .catch(throwNetworkError)
    const reply = deserialize(Buffer.from(body)) as Reply<Result<Name>>
    if ('result' in reply) return reply.result
    const { code, message } = reply
    throw new ClientError(
      { code: code === 'LEASE_NOT_FOUND' ? Code.NOT_FOUND : Code.UNAVAILABLE, message },
      { outcome: NOT_APPLIED.has(code) ? 'not-applied' : 'unknown' },
    )
  }

  get(key: string): Promise<KvPair | null> {
    return this.call('get', [key]).catch((error: unknown) => throwWith('not-applied', error))
  }

  put(
    ...[key, value, { previous = false, lease } = {}]: Parameters<KvClient['put']>
  ): ReturnType<KvClient['put']> {
    return this.call('put', [key, value, lease, previous])
  }

  delete(key: string): ReturnType<KvClient['delete']> {
    return this.call('delete', [key])
  }

  txn(txn: KvTxn): Promise<KvTxnOutcome> {
    return this.call('txn', [txn])
  }

  /** Resumes on the same member after a restart, so that every member's events are checked. */
  async *watch(prefix: string, revision: number, signal: AbortSignal): AsyncGenerator<WatchEvent> {
    let next = revision
    while (!signal.aborted)
      try {
        for await (const line of this.#lines('watch', [prefix, next], signal)) {
          const event = JSON.parse(line) as WatchEvent
          next = event.pair.modRevision + 1
          yield event
        }
      } catch (error) {
        await backOff(error)
      }
  }

  async *#lines(name: string, args: unknown, signal: AbortSignal): AsyncGenerator<string> {
    try {
      const { body } = await this.#post(name, args, signal)
      let partial = ''
      for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
        const lines = `${partial}${chunk}`.split('\n')
        partial = lines.pop() ?? ''
        yield* lines
      }
    } catch (error) {
      throwNetworkError(error)
    }
  }

  #post(name: string, args: unknown, signal: AbortSignal): Promise<Response> {
    return fetch(`${this.#url}/${name}`, { method: 'POST', body: serialize(args), signal })
  }
}

function throwNetworkError(error: unknown): never {
  const { message, cause } = error as Error & { readonly cause?: NodeJS.ErrnoException }
  const outcome = cause?.code === 'ECONNREFUSED' ? 'not-applied' : 'unknown'
  throw new ClientError({ code: Code.UNAVAILABLE, message }, { outcome, cause })
}

function throwWith(outcome: ClientError['outcome'], error: unknown): never {
  throw error instanceof ClientError ? new ClientError(error, { outcome }) : error
}
