/** The options of a client over any carrier, and of each call. */
import { callback, checkNames, checkObject, flag, positive, text, wrongType } from '../arguments.ts'
import { captureContext } from './async-context.ts'
import type { Metadata } from './carrier.ts'
import type { ClientError } from './client-error.ts'
import { type Namespace, namespace, WHOLE_KEY_SPACE } from './namespace.ts'

export interface CallOptions {
  /** Stops the wait and rejects with the signal's reason. The outcome of a write is then unknown. */
  readonly signal?: AbortSignal | undefined
  /** The time for all attempts together, in milliseconds, or Infinity. Default: the client's. */
  readonly timeoutMs?: number | undefined
  /** Further gRPC metadata, in printable ASCII. */
  readonly metadata?: Readonly<Record<string, string>> | undefined
  /** If false, the call fails as soon as no endpoint can be reached. Default: the client's. */
  readonly waitForReady?: boolean | undefined
  /** If false, the call fails with the first failure at a member, except for an expired token. Default: the client's. */
  readonly retry?: boolean | undefined
}

export interface TracedOptions extends CallOptions {
  /** Sees the failures that the retries of this call hide. Must not throw. */
  readonly traceRetry?: (error: ClientError) => void
  /** A long `txn` that writes is encoded in slices, with this between them. It must not change until the call ends. */
  readonly rest?: () => Promise<void>
  /** What to send in place of the request, which then only tells what kind of call it is. */
  readonly encoded?: Uint8Array
}

export const CALL_OPTIONS: readonly (keyof CallOptions)[] = [
  'signal',
  'timeoutMs',
  'metadata',
  'waitForReady',
  'retry',
]

export interface User {
  readonly name: string
  readonly password: string
}

/** An attempt failed, and no call rejects for it. */
export interface ClientEvent {
  readonly type: 'attempt-failed'
  /** Such as `etcdserverpb.KV/Range`. */
  readonly method: string
  readonly error: ClientError
}

export interface ClientOptions {
  /**
   * Confines the client to the keys with this prefix, such as `billing/`. It is put before every key that
   * the client sends, and taken off every key that it returns. Default: none.
   */
  readonly namespace?: string | undefined
  /** The client logs in with this password, and again whenever its token has expired. Default: none. */
  readonly user?: User | undefined
  /** The time for all attempts of a call together, in milliseconds, or Infinity. Default 10,000. */
  readonly timeoutMs?: number | undefined
  /** gRPC metadata for every call, in printable ASCII. */
  readonly metadata?: Readonly<Record<string, string>> | undefined
  /** While no endpoint can be reached, calls keep trying until their timeout. Default true. */
  readonly waitForReady?: boolean | undefined
  /** After a failure at a member, calls are repeated where that is safe, and watches resume. Default true. */
  readonly retry?: boolean | undefined
  /** Sees the failures that retries hide. Must not throw. */
  readonly trace?: ((event: ClientEvent) => void) | undefined
}

export const CLIENT_OPTIONS: readonly (keyof ClientOptions)[] = [
  'namespace',
  'user',
  'timeoutMs',
  'metadata',
  'waitForReady',
  'retry',
  'trace',
]

export interface Settings {
  readonly namespace: Namespace
  readonly user: User | null
  readonly timeoutMs: number
  readonly metadata: Metadata
  readonly waitForReady: boolean
  readonly retry: boolean
  readonly trace: (event: ClientEvent) => void
}

export function resolveClient(options: ClientOptions): Settings {
  checkCallOptions(options)
  const { user, timeoutMs = 10_000, metadata, waitForReady = true, trace = () => {} } = options
  callback('trace', trace)
  const inContext = captureContext()
  const prefix = text('namespace', options.namespace === undefined ? '' : options.namespace)
  return {
    namespace: prefix === '' ? WHOLE_KEY_SPACE : namespace(Buffer.from(prefix)),
    user: user === undefined ? null : userOf(user),
    timeoutMs,
    metadata: { ...metadata },
    waitForReady,
    retry: options.retry ?? true,
    trace: (event) => inContext(() => trace(event)),
  }
}

function userOf(user: User): User {
  checkNames('user', user, ['name', 'password'])
  return { name: text('user.name', user.name), password: text('user.password', user.password) }
}

/**
 * Programs hand their own options on, so a call ignores names that it does not know. These are the
 * exception: other clients have them, and ignoring one would do something else than was meant.
 */
export const MISTAKEN_OPTIONS: ReadonlyMap<string, string> = new Map([
  ['prefix', 'pass { prefix } in place of the key'],
  ['range_end', 'pass { from, to } in place of the key'],
  ['rangeEnd', 'pass { from, to } in place of the key'],
  ['ttl', 'grant a lease, and pass it as lease'],
  ['leaseId', 'use lease'],
  ['rev', 'use revision, or startRevision for a watch'],
  ['start_revision', 'use startRevision'],
  ['prev_kv', 'use previous'],
  ['prevKv', 'use previous'],
  ['keys_only', 'use keysOnly'],
  ['count_only', 'use countOnly'],
])

export function checkCallOptions(options: CallOptions): void {
  checkObject('options', options)
  for (const name in options)
    if (MISTAKEN_OPTIONS.has(name))
      throw new TypeError(`unknown option ${name}: ${MISTAKEN_OPTIONS.get(name)}`)
  const { signal, timeoutMs, metadata, waitForReady } = options
  if (signal && typeof signal.addEventListener !== 'function')
    throw wrongType('signal', 'an AbortSignal', signal)
  if (timeoutMs !== undefined) positive('timeoutMs', timeoutMs)
  if (metadata !== undefined) checkMetadata(metadata)
  flag('waitForReady', waitForReady)
  flag('retry', options.retry)
}

function checkMetadata(metadata: Metadata): void {
  checkObject('metadata', metadata)
  for (const [name, value] of Object.entries(metadata))
    if (!/^[\w.-]+$/.test(name) || !/^[ -~]*$/.test(text(`metadata.${name}`, value)))
      throw new TypeError(`metadata.${name} has characters that gRPC does not allow`)
}
