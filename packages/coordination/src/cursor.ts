/** How far a schedule has come: a key that only its leader writes. */
import type { EtcdClient } from '@coracle/etcd-client'
import type { Grant } from './grant.ts'
import type { Lock } from './options.ts'
import { pause, retry, RETRY_MS } from './waiting.ts'

export interface Position {
  /** The last tick that was begun; at first, when the schedule was created. */
  readonly tick: number
  /** Whether a successor must run that tick again. */
  readonly pending: boolean
}

export class Cursor {
  readonly #etcd: EtcdClient
  readonly #key: string
  readonly #grant: Grant
  /** Of the last read or move. It keeps a delayed move from undoing a later one. */
  #modRevision = 0

  constructor({ etcd, name }: Lock, grant: Grant) {
    this.#etcd = etcd
    // Under `name/`, it would count as a candidate.
    this.#key = `${name}.cursor`
    this.#grant = grant
  }

  /** Null if the schedule is new. */
  async read(): Promise<Position | null> {
    const { signal } = this.#grant
    const pair = await retry(() => this.#etcd.get(this.#key, { signal }), signal)
    this.#modRevision = pair?.modRevision ?? 0
    if (pair === null) return null
    const [, time = '', state] = /^(\S+) (pending|passed) \d+$/.exec(pair.text) ?? []
    const tick = Date.parse(time)
    if (Number.isNaN(tick))
      throw new Error(`${this.#key} is no cursor of a schedule: delete it, or choose another name`)
    return { tick, pending: state === 'pending' }
  }

  /** False if leadership is lost, or the key was changed since it was read. */
  async move({ tick, pending }: Position): Promise<boolean> {
    const { held, token, signal } = this.#grant
    const key = this.#key
    // By the token, a repeated request tells its own first attempt from the move of a successor.
    const value = `${new Date(tick).toISOString()} ${pending ? 'pending' : 'passed'} ${token}`
    const txn = {
      compare: [held, { key, modRevision: this.#modRevision }],
      success: [{ put: key, value }, { get: key }],
      failure: [{ get: key }],
    }
    const { results } = await retry(() => this.#etcd.txn(txn, { signal }), signal)
    const stored = results.at(-1)?.[0]
    if (stored?.text === value) {
      this.#modRevision = stored.modRevision
      return true
    }
    // If leadership is lost, the signal is about to abort.
    await pause(RETRY_MS, signal)
    return false
  }
}
