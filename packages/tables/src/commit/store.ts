/** What all parts of one database share. */
import type { EtcdClient } from '@coracle/etcd-client'
import { captureContext, Clock } from '@coracle/etcd-client/carrier'
import { TablesLayout } from '@coracle/etcd-protocol'
import { formatError, isTablesError } from '../base/errors.ts'
import { Pacer } from '../base/pacer.ts'
import { Tasks } from '../base/waiting.ts'
import { type GivenSizes, Limits, type Sizes } from './limits.ts'
import { Link } from './link.ts'
import { Shortcut } from './shortcut.ts'

/** The options of a database, checked and with their defaults. */
export interface Settings {
  readonly prefix: string
  readonly strict: boolean
  readonly timeoutMs: number
  readonly idempotencyTtl: number
  readonly limits: GivenSizes
  readonly onError: (error: Error) => void
}

export interface Store extends Omit<Settings, 'onError' | 'limits'>, Sizes {
  /** Where `maxTxnOps` and `maxRequestBytes` come from. They change when it has asked the cluster. */
  readonly limits: Limits
  /** For locks, and for cleaning up. Whatever a call waits for goes through `link`. */
  readonly etcd: EtcdClient
  readonly link: Link
  readonly shortcut: Shortcut
  readonly clock: Clock
  readonly pacer: Pacer
  readonly layout: TablesLayout
  readonly tasks: Tasks
  /** Aborts when the database makes no more requests. Calls that are left end with its reason. */
  readonly closed: AbortSignal
  /** Aborts `closed`. Any other reason than the code CLOSED is a bug, and is reported. */
  readonly halt: (reason: unknown) => void
  /** Tells `onError` what has happened, and the failure that has led to it. */
  readonly report: (what: string, cause?: unknown) => void
  /** The same for a mistake in the program, which is reported the first time only. */
  readonly warn: (what: string) => void
  /**
   * For input that is probably a mistake, but that a correct program could use. Throws a TypeError in strict
   * mode, and warns otherwise. Warnings are remembered, so the message must not contain keys or values.
   */
  readonly rejectOrWarn: (message: string) => void
}

export function openStore(etcd: EtcdClient, { onError, ...settings }: Settings): Store {
  const clock = new Clock(etcd)
  const closed = new AbortController()
  const inContext = captureContext()
  const warnings = new Set<string>()
  const report: Store['report'] = (what, ...causes) => {
    const message = [settings.prefix, what, ...causes.map(formatError)].join(': ')
    const error = new Error(message, causes.length === 0 ? {} : { cause: causes[0] })
    // In a task of its own, so that a listener which throws cannot leave work half done.
    inContext(() => queueMicrotask(() => onError(error)))
  }
  const warn: Store['warn'] = (what) => {
    if (!warnings.has(what)) report(what)
    warnings.add(what)
  }
  const link = new Link({ etcd, clock, closed: closed.signal, report })
  const layout = new TablesLayout(settings.prefix)
  const probe = (): Promise<unknown> => link.txn({ success: [{ get: layout.catalog }] })
  const limits = new Limits({ etcd, clock, closed: closed.signal, probe }, settings.limits)
  return {
    ...settings,
    limits,
    get maxTxnOps() {
      return limits.get('maxTxnOps')
    },
    get maxRequestBytes() {
      return limits.get('maxRequestBytes')
    },
    etcd,
    link,
    shortcut: new Shortcut(etcd, link, clock),
    clock,
    pacer: new Pacer(clock),
    layout,
    tasks: new Tasks(),
    closed: closed.signal,
    halt(reason) {
      if (!isTablesError(reason, 'CLOSED')) report('the database has stopped', reason)
      closed.abort(reason)
    },
    report,
    warn,
    rejectOrWarn(message) {
      if (settings.strict) throw new TypeError(message)
      warn(message)
    },
  }
}
