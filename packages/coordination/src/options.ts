/** Options and arguments, checked for callers without types. */
import type { EtcdClient } from '@coracle/etcd-client'
import { captureContext, Clock } from '@coracle/etcd-client/carrier'

export interface CoordinationOptions {
  /**
   * For how long a holder that has died keeps its lock, in whole seconds. A holder that cannot reach
   * the cluster for this long loses it. Servers raise it to their minimum, usually 2. Default 10.
   */
  readonly ttl?: number
  /** Precedes every name, such as `billing/`. Default: none. */
  readonly prefix?: string
  /**
   * Receives the failures that reject no call: a campaign that is repeated, lost leadership, a scheduled
   * job that threw, a tick that is given up, a cursor in the future, a full database, a release that is
   * left to the TTL. Default: `process.emitWarning`.
   */
  readonly onError?: (error: Error) => void
}

export interface LockOptions {
  /** Ends the wait, and rejects with its reason. As in Web Locks, it has no effect after the grant. */
  readonly signal?: AbortSignal
}

export interface LeadOptions {
  /** Ends the campaign, and aborts the signal of the callback. */
  readonly signal?: AbortSignal
  /** What `leader` and `etcdctl elect --listen` show, such as an address. Default: empty. */
  readonly value?: string
}

export interface ObserveOptions {
  /** The `prefix` of those who campaign. Default: none. */
  readonly prefix?: string
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal
}

/** A named lock at a cluster. */
export interface Lock {
  readonly etcd: EtcdClient
  readonly clock: Clock
  /** With the prefix. */
  readonly name: string
  readonly ttl: number
  /** Passes a failure to `onError`, with what follows from it. */
  readonly report: (consequence: string, cause: unknown) => void
}

/** Returns the function that gives the lock of a name. */
export function locksOf(etcd: EtcdClient, options: CoordinationOptions): (name: string) => Lock {
  const { ttl = 10, prefix = '', onError = (error) => process.emitWarning(error) } = options
  if (typeof etcd?.txn !== 'function')
    throw new TypeError('etcd must be a client of @coracle/etcd-client')
  checkOptions(options, ['ttl', 'prefix', 'onError'])
  checkType('ttl', ttl, 'number')
  checkType('prefix', prefix, 'string')
  checkType('onError', onError, 'function')
  if (!Number.isInteger(ttl) || ttl < 1)
    throw new RangeError(`ttl must be a whole number of seconds from 1, not ${ttl}`)
  const inContext = captureContext()
  return (name) => {
    checkType('name', name, 'string')
    // Every key under `a/` counts as a request for `a`, so the lock `a/b` would block it.
    if (name === '' || name.includes('/'))
      throw new RangeError(`name must not be empty or contain "/" (prefix may), and is "${name}"`)
    const report: Lock['report'] = (consequence, cause) => {
      const reason = cause instanceof Error ? cause.message : String(cause)
      inContext(() => onError(new Error(`${prefix}${name}: ${consequence}: ${reason}`, { cause })))
    }
    return { etcd, clock: new Clock(etcd), name: prefix + name, ttl, report }
  }
}

/** An ignored option, such as `ifAvailable` or `timezone`, would silently change what a call means. */
export function checkOptions(options: unknown, known: readonly string[]): void {
  if (typeof options !== 'object' || options === null)
    throw new TypeError('options must be an object')
  const unknown = Object.keys(options).find((name) => !known.includes(name))
  if (unknown !== undefined)
    throw new TypeError(`unknown option ${unknown}: there are ${known.join(', ')}`)
}

export function checkType(
  name: string,
  value: unknown,
  type: 'string' | 'number' | 'function',
): void {
  if (typeof value !== type) throw new TypeError(`${name} must be a ${type}, not ${typeof value}`)
}

export function checkChoice(name: string, value: string, choices: readonly string[]): void {
  if (!choices.includes(value))
    throw new TypeError(`${name} must be '${choices.join("' or '")}', not ${value}`)
}
