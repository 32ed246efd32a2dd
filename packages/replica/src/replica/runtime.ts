import type { Member } from '@coracle/cluster'
import { type LogIndex, RaftError, type ReadOptions, type Waiting } from '@coracle/raft-core'
import { encode } from '../codec/encode.ts'
import { copy, isSame, pack, type Packed, unpack } from '../codec/packed.ts'
import { ReplicaError } from '../errors.ts'
import type { Settings } from '../options.ts'
import type { Call, Register } from '../state/entries.ts'
import type { Result } from '../state/interpreter.ts'
import { sessionOf } from '../state/sessions.ts'
import type { LocalState } from './local-state.ts'
import { Maintenance } from './maintenance.ts'
import { Notifier } from './notifier.ts'
import { Reads } from './reads.ts'
import type { ReplicaStatus } from './replica.ts'
import { Session } from './session.ts'

/** How long a closing replica waits for its calls and reads, in election timeouts. */
const DRAIN_TIMEOUTS = 5

/** A running replica, from the registration of its session to its end. */
export class Runtime<State> {
  readonly stopped: Promise<Error | null>
  readonly #member: Member<Result>
  readonly #local: LocalState
  readonly #settings: Settings
  readonly #maintenance: Maintenance
  readonly #reads: Reads
  readonly #ticks = new Notifier()
  #session: Session | null = null
  #isClosing = false
  #isStopped = false
  #failure: Error | null = null

  constructor(member: Member<Result>, local: LocalState, settings: Settings) {
    this.#member = member
    this.#local = local
    this.#settings = settings
    this.#reads = new Reads(member.node, settings)
    this.#maintenance = new Maintenance({
      node: member.node,
      local,
      settings,
      fail: (error) => this.#fail(error),
    })
    const stopTicking = settings.environment.every(settings.node.tickMs, () => this.#tick())
    this.stopped = member.stopped.then((cause) => {
      stopTicking()
      return this.#stop(cause)
    })
  }

  /** Opens the session of this process, and announces its version. */
  async register(version: number, waiting: Waiting): Promise<void> {
    const { node } = this.#member
    const { idempotencyMs, maxIdempotencyBytes } = this.#settings
    while (this.#session === null) {
      const { index, result } = await this.#retry(waiting, () => {
        const replaces = sessionOf(this.#local.interpreter.replicated.sessions, node.id)?.id ?? 0
        const entry: Register = {
          type: 'register',
          member: node.id,
          replaces,
          version,
          idempotencyMs,
          maxIdempotencyBytes,
        }
        return node.propose(encode(entry, 'entry'), waiting)
      })
      if (result === true) this.#session = new Session(index, node, this.#settings)
    }
  }

  submit(call: Call, signal: AbortSignal | undefined): Promise<unknown> {
    if (this.#isClosing || this.#session === null) throw this.#refusal()
    return this.#session.submit(call, signal)
  }

  async read<Value>(selector: (state: State) => Value, options: ReadOptions): Promise<Value> {
    if (this.#isClosing) throw this.#refusal()
    await this.#reads.wait(options)
    return copy(selector(this.#local.interpreter.view() as State), 'selection')
  }

  async *watch<Value>(
    selector: (state: State) => Value,
    { signal }: Waiting,
  ): AsyncGenerator<Value> {
    const { interpreter, changes } = this.#local
    let seenIndex: LogIndex | null = null
    let seen: Packed
    while (!this.#isStopped) {
      signal?.throwIfAborted()
      const { changeIndex } = interpreter.replicated
      if (changeIndex === seenIndex) {
        await changes.next(signal)
        continue
      }
      const selection = pack(selector(interpreter.view() as State), 'selection')
      const isNew = seenIndex === null || !isSame(seen, selection)
      seenIndex = changeIndex
      seen = selection
      if (isNew) yield unpack(selection) as Value
    }
    if (this.#failure !== null) throw this.#refusal()
  }

  status(): ReplicaStatus {
    const { id, role, leader, membership } = this.#member.node.status()
    const { interpreter, stateBytes, alarms } = this.#local
    const { version, sessions } = interpreter.replicated
    const members = membership.peers.map((peer) => ({
      ...peer,
      isVoter: membership.voters.includes(peer.id),
      version: sessionOf(sessions, peer.id)?.version ?? null,
    }))
    return { id, role, leader, members, version, stateBytes, alarms: alarms.raised }
  }

  /** Drains calls and reads, then ends the member. If that fails, the replica serves again. */
  async shutDown(end: () => Promise<void>): Promise<void> {
    const { environment, electionMs } = this.#settings
    const deadlineMs = environment.now() + DRAIN_TIMEOUTS * electionMs
    this.#isClosing = true
    while (this.#isBusy && environment.now() < deadlineMs) await this.#ticks.next()
    try {
      await end()
      await this.stopped
    } finally {
      this.#isClosing = this.#isStopped
    }
  }

  get #isBusy(): boolean {
    return !this.#isStopped && (!this.#reads.isIdle || this.#session?.isIdle === false)
  }

  #tick(): void {
    this.#ticks.notify()
    if (this.#session === null) return
    const status = this.#member.node.status()
    this.#session.retry(status)
    this.#reads.retry()
    this.#maintenance.run(status)
  }

  /** Repeats a proposal after an operational error. */
  async #retry<Value>({ signal }: Waiting, propose: () => Promise<Value>): Promise<Value> {
    for (;;) {
      try {
        return await propose()
      } catch (cause) {
        if (!(cause instanceof RaftError) || cause.code === 'PROPOSAL_TOO_LARGE') throw cause
        if (this.#isStopped) throw this.#refusal()
      }
      await this.#ticks.next(signal)
    }
  }

  #fail(cause: Error): void {
    this.#failure ??= cause
    // `stopped` reports the first failure.
    this.#member.close().catch(() => {})
  }

  #stop(cause: Error | null): Error | null {
    const hasLeft = this.#isClosing && cause instanceof RaftError && cause.code === 'REMOVED'
    if (!hasLeft) this.#failure ??= cause
    this.#isClosing = true
    this.#isStopped = true
    this.#session?.stop()
    this.#reads.stop(this.#refusal())
    this.#ticks.notify()
    this.#local.changes.notify()
    if (this.#failure !== null && this.#session !== null)
      this.#settings.log({ level: 'error', type: 'stopped', message: this.#refusal().message })
    return this.#failure ?? cause
  }

  #refusal(): ReplicaError {
    const cause = this.#failure
    if (cause === null) return new ReplicaError('UNAVAILABLE', 'the replica is closed')
    return new ReplicaError('UNAVAILABLE', `the replica has stopped: ${cause.message}`, { cause })
  }
}
