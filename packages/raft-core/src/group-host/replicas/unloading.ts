/** Decides which replicas stay in memory. Each process decides by itself. */
import { RaftError } from '../../errors.ts'
import { runAfter } from '../../platform/environment.ts'
import { unlessAborted } from '../../platform/waiting.ts'
import { RENEWAL_MS } from '../../shared-transport/pausing.ts'
import { processOf } from '../../shared-transport/replica-id.ts'
import { inGroup } from '../../warnings/warnings.ts'
import type { HostContext } from '../context.ts'
import type { HostedGroup } from '../contract.ts'
import type { Replica } from './replica.ts'
import type { Replicas } from './replicas.ts'

/** The application has this long to use the result of `get`, even if others wait for its slot. */
const GRACE_MS = 1_000
/** How often the host looks for a slot while calls are waiting. */
const RETRY_MS = 50
const SLOW_UNLOAD_MS = 500
/** How long messages can be in flight. A process that responds more slowly counts as lost. */
const IN_FLIGHT_MS = 1_000
const MAX_WAIT_MS = 10_000
const MAX_WAITING = 10_000
/** Limits the time for which closing replicas blocks the other groups. */
const MAX_CONCURRENT_UNLOADS = 400

interface Usage {
  /** When the replica was last requested or seen awake. */
  readonly activeAtMs: number
  readonly requestedAtMs: number
}

interface Waiter {
  readonly name: string
  readonly sinceMs: number
  readonly resolve: () => void
  readonly reject: (error: RaftError) => void
  hold: Disposable | null
}

export class Unloading<Group extends HostedGroup> {
  readonly #context: HostContext<Group>
  readonly #replicas: Replicas<Group>
  readonly #afterMs: number
  readonly #limit: number
  /** The replicas that are starting or running, least recently active first. */
  readonly #loaded = new Map<string, Usage>()
  readonly #holds = new Map<string, number>()
  /** When each unload in progress began. */
  readonly #unloading = new Map<string, number>()
  /** When each replica was unloaded, until the first check after `IN_FLIGHT_MS`. */
  readonly #justUnloaded = new Map<string, number>()
  readonly #waiting = new Set<Waiter>()
  #hasWarned = false
  #stopTimer: (() => void) | null = null

  constructor(context: HostContext<Group>, replicas: Replicas<Group>) {
    this.#context = context
    this.#replicas = replicas
    this.#afterMs = context.options.unloadAfterMs ?? Infinity
    this.#limit = context.options.maxLoadedGroups ?? Infinity
    context.signal.addEventListener('abort', () => this.#stopTimer?.())
  }

  /** The number of calls that wait for a slot. */
  get waiting(): number {
    return this.#waiting.size
  }

  wasJustUnloaded(name: string): boolean {
    return this.#justUnloaded.has(name)
  }

  noteStart(name: string): void {
    this.#justUnloaded.delete(name)
    if (this.#context.unloadEpoch === undefined) return
    this.#touch(name, -Infinity)
    if (this.#loaded.size > this.#limit) this.#retrySoon()
  }

  noteStop(name: string): void {
    this.#loaded.delete(name)
  }

  /** Records that the application has received the group. */
  noteRequest(name: string): void {
    if (this.#loaded.has(name)) this.#touch(name, this.#now())
  }

  /** Keeps a replica loaded, and reserves a slot for it. */
  hold(name: string): Disposable {
    const holds = this.#holds
    let isHeld = true
    holds.set(name, (holds.get(name) ?? 0) + 1)
    return {
      [Symbol.dispose]() {
        if (!isHeld) return
        isHeld = false
        const left = (holds.get(name) ?? 1) - 1
        if (left > 0) holds.set(name, left)
        else holds.delete(name)
      },
    }
  }

  /** Like `hold`, but waits until the replica fits within `maxLoadedGroups`. */
  async admit(name: string, signal: AbortSignal): Promise<Disposable> {
    if (this.#limit === Infinity || this.#hasSlot(name)) return this.hold(name)
    if (this.#waiting.size >= MAX_WAITING) throw this.#noSlotError()
    let waiter!: Waiter
    const admitted = new Promise<void>((resolve, reject) => {
      waiter = { name, sinceMs: this.#now(), resolve, reject, hold: null }
    })
    this.#waiting.add(waiter)
    this.#makeSpace()
    try {
      await unlessAborted(admitted, signal)
      return this.hold(name)
    } finally {
      this.#waiting.delete(waiter)
      waiter.hold?.[Symbol.dispose]()
    }
  }

  /** Called at regular intervals. */
  check(): void {
    const nowMs = this.#now()
    for (const [name, atMs] of this.#justUnloaded)
      if (nowMs - atMs >= IN_FLIGHT_MS) this.#justUnloaded.delete(name)
    for (const [name, { activeAtMs, requestedAtMs }] of Array.from(this.#loaded)) {
      const replica = this.#replicas.get(name)
      if (replica?.isPaused !== true) {
        this.#touch(name, requestedAtMs)
        this.#warnOfLeaseReads(name)
        continue
      }
      // A node that this replica does not know learns of the load only by asking again. If the replica
      // were unloaded by then, each question would load it again.
      const mayBeAwaited =
        requestedAtMs === -Infinity && nowMs - replica.transitionAtMs < RENEWAL_MS + IN_FLIGHT_MS
      if (nowMs - activeAtMs >= this.#afterMs && !mayBeAwaited) this.#unload(name)
    }
    this.#makeSpace()
  }

  /** Admits the calls that fit, and unloads replicas for the others. */
  #makeSpace(): void {
    if (this.#context.signal.aborted) return
    const nowMs = this.#now()
    let free = this.#limit - this.#usedSlots()
    for (const waiter of this.#waiting) {
      if (this.#hasSlot(waiter.name) || (free > 0 && free-- > 0)) {
        waiter.hold = this.hold(waiter.name)
        waiter.resolve()
      } else if (nowMs - waiter.sinceMs >= MAX_WAIT_MS) waiter.reject(this.#noSlotError())
      else break
      this.#waiting.delete(waiter)
    }
    // An application's `close` may hang, and its slot must then be replaced.
    free -= [...this.#unloading.values()].filter((atMs) => nowMs - atMs >= SLOW_UNLOAD_MS).length
    for (const [name, { requestedAtMs }] of this.#loaded) {
      if (free + this.#unloading.size >= this.#waiting.size) break
      if (nowMs - requestedAtMs >= GRACE_MS) this.#unload(name)
    }
    if (this.#waiting.size > 0) this.#retrySoon()
  }

  #unload(name: string): void {
    if (this.#unloading.has(name) || this.#unloading.size >= MAX_CONCURRENT_UNLOADS) return
    const usage = this.#loaded.get(name)
    const replica = this.#replicas.get(name)
    const isUnused = (): boolean =>
      !this.#holds.has(name) && this.#loaded.get(name) === usage && replica?.mayUnload() === true
    if (replica?.isChanging || !isUnused()) return
    this.#unloading.set(name, this.#now())
    const unloading = this.#replicas
      .change(name, async (current) => (isUnused() ? await this.#close(current) : undefined))
      .finally(() => {
        this.#unloading.delete(name)
        if (this.#waiting.size > 0) this.#makeSpace()
      })
    this.#context.spawn(name, unloading)
  }

  /** The status must still show a member that is behind. Only the leader knows of it. */
  #close(replica: Replica<Group>): Promise<void> {
    const { outdated } = this.#replicas
    const raft = replica.member?.raft
    const behind = raft?.peers.find(({ matchIndex }) => matchIndex < raft.lastIndex)
    if (behind === undefined) outdated.delete(replica.name)
    else outdated.set(replica.name, processOf(behind.id))
    this.#justUnloaded.set(replica.name, this.#now())
    return replica.unload()
  }

  #warnOfLeaseReads(name: string): void {
    if (this.#hasWarned || this.#replicas.get(name)?.member?.options.reads !== 'lease') return
    this.#hasWarned = true
    const message =
      "no group with reads: 'lease' is unloaded, because it never pauses. Remove that option"
    this.#context.warn(inGroup(name, message), 'INEFFECTIVE_OPTION')
  }

  #hasSlot(name: string): boolean {
    return (this.#loaded.has(name) && !this.#unloading.has(name)) || this.#holds.has(name)
  }

  /** Background work has the pacer's limit instead, so that it cannot take every slot from the calls. */
  #usedSlots(): number {
    const paced = this.#context.shared.pacer
      .admitted()
      .filter((name) => this.#loaded.has(name) && !this.#holds.has(name))
    const reserved = [...this.#holds.keys(), ...this.#unloading.keys()]
    return (
      this.#loaded.size - paced.length + reserved.filter((name) => !this.#loaded.has(name)).length
    )
  }

  #touch(name: string, requestedAtMs: number): void {
    this.#loaded.delete(name)
    this.#loaded.set(name, { activeAtMs: this.#now(), requestedAtMs })
  }

  #retrySoon(): void {
    if (this.#context.signal.aborted) return
    this.#stopTimer ??= runAfter(this.#context.shared.environment, RETRY_MS, () => {
      this.#stopTimer = null
      this.#makeSpace()
    })
  }

  #noSlotError(): RaftError {
    return new RaftError(
      'UNAVAILABLE',
      `it was not loaded, because ${this.#limit} other groups are in use. Retry later, or raise maxLoadedGroups`,
    )
  }

  #now(): number {
    return this.#context.shared.environment.now()
  }
}
