/**
 * Resolves the host names of peers with the system's resolver. Node.js runs only two lookups at a time
 * in a process, and cannot cancel one. Connection attempts therefore share one lookup per name, which
 * may outlast them.
 */
import { type Environment, runAfter, systemEnvironment } from '../platform/environment.ts'
import { type HostAddress, resolveWithSystem } from './system-resolver.ts'

/** If a lookup takes longer, callers use the previous addresses in the meantime. */
const MAX_WAIT_MS = 500
/** A lookup that takes longer has probably waited for a name server's timeout. */
const SLOW_MS = 2_000
/**
 * Slow names take turns. A name keeps its turn for this long after it was last requested, which is
 * longer than the interval between reconnects.
 */
const WAITING_MS = 10_000
const MAX_NAMES = 1_024

type Resolve = typeof resolveWithSystem

interface Lookup {
  readonly finished: Promise<void>
  readonly finishedOrOverdue: Promise<void>
  readonly startedMs: number
}

interface Host {
  addresses: readonly HostAddress[] | null
  /** Why there are no addresses. */
  error: unknown
  running: Lookup | null
  /** Whether the last completed lookup was slow. */
  isSlow: boolean
  requestedMs: number
  finishedMs: number
}

type Clock = Pick<Environment, 'now' | 'every' | 'after'>

export class HostLookups {
  readonly #resolve: Resolve
  readonly #clock: Clock
  /** Ordered by the time of the last request. */
  readonly #hosts = new Map<string, Host>()

  constructor(resolve: Resolve, clock: Clock) {
    this.#resolve = resolve
    this.#clock = clock
  }

  /** Returns the current addresses, or the last known ones if the resolver is slow or fails. */
  async find(name: string): Promise<readonly HostAddress[]> {
    const host = this.#request(name)
    if (host.running === null && this.#mayStart(host)) host.running = this.#start(name, host)
    await (host.addresses === null ? host.running?.finished : host.running?.finishedOrOverdue)
    if (host.addresses === null) throw host.error
    return host.addresses
  }

  #request(name: string): Host {
    const host = this.#hosts.get(name) ?? unknownHost()
    this.#hosts.delete(name)
    if (this.#hosts.size >= MAX_NAMES) this.#forgetOldest(name)
    this.#hosts.set(name, host)
    host.requestedMs = this.#clock.now()
    return host
  }

  #forgetOldest(newName: string): void {
    for (const [name, { running }] of this.#hosts)
      if (running === null && this.#hosts.delete(name)) return
    throw new Error(`cannot look up ${newName}, because ${MAX_NAMES} other lookups are running`)
  }

  /**
   * Slow names are looked up one at a time, which leaves one of Node's two slots to the application and to the other
   * names. They are not queued, because a queued lookup would delay the exit of the process.
   */
  #mayStart(host: Host): boolean {
    if (!host.isSlow) return true
    const nowMs = this.#clock.now()
    const goesFirst = ({ running, isSlow, finishedMs, requestedMs }: Host): boolean =>
      running === null
        ? isSlow && finishedMs < host.finishedMs && nowMs - requestedMs < WAITING_MS
        : isSlow || nowMs - running.startedMs >= SLOW_MS
    return ![...this.#hosts.values()].some(goesFirst)
  }

  #start(name: string, host: Host): Lookup {
    const startedMs = this.#clock.now()
    const finished = this.#update(name, host, startedMs)
    const finishedOrOverdue = new Promise<void>((resolve, reject) => {
      const cancel = runAfter(this.#clock, MAX_WAIT_MS, resolve)
      finished.finally(cancel).then(resolve, reject)
    })
    return { finished, finishedOrOverdue, startedMs }
  }

  async #update(name: string, host: Host, startedMs: number): Promise<void> {
    await this.#resolve(name).then(
      (addresses) => (host.addresses = addresses),
      (error: { readonly code?: unknown }) => {
        host.error = error
        // The addresses of a deleted name may belong to another machine by now.
        if (error.code === 'ENOTFOUND') host.addresses = null
      },
    )
    host.running = null
    host.finishedMs = this.#clock.now()
    host.isSlow = host.finishedMs - startedMs >= SLOW_MS
  }
}

function unknownHost(): Host {
  return {
    addresses: null,
    error: null,
    running: null,
    isSlow: false,
    requestedMs: 0,
    finishedMs: 0,
  }
}

let processLookups: HostLookups | undefined

/** Returns the IP addresses of a peer's host. All callers in the process share the lookups. */
export function lookUpHost(name: string): Promise<readonly HostAddress[]> {
  processLookups ??= new HostLookups(resolveWithSystem, systemEnvironment())
  return processLookups.find(name)
}
