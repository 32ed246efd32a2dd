/** Reads from a member in this process, without a request. Where the result is null, the caller makes one. */
import type { EtcdClient } from '@coracle/etcd-client'
import {
  type Clock,
  detached,
  findLocalMember,
  type TextPair,
  type TextRange,
} from '@coracle/etcd-client/carrier'
import type { Link } from './link.ts'
import { type Stored, toMissing } from './stored.ts'

/** In pairs: some 20 ms, with all that their callers do with them. */
const BUDGET = 4_000
const PAIRS_PER_READ = 8
const BYTES_PER_PAIR = 1_024

export class Shortcut {
  readonly #etcd: EtcdClient
  readonly #link: Link
  readonly #clock: Clock
  #spent = 0

  constructor(etcd: EtcdClient, link: Link, clock: Clock) {
    this.#etcd = etcd
    this.#link = link
    this.#clock = clock
  }

  get isOpen(): boolean {
    return (findLocalMember(this.#etcd)?.revision ?? null) !== null
  }

  /**
   * A read by the shortcut waits for nothing, so a loop of them would keep the member from its heartbeats.
   * Once this is true, a reader first waits for the next turn of the event loop.
   */
  get isSpent(): boolean {
    return this.#spent >= BUDGET
  }

  /** The revision of the member, if it has reached `atLeast`, or knows that it is the latest. */
  findRevision(atLeast: number): number | null {
    const member = findLocalMember(this.#etcd)
    const revision = member?.revision ?? null
    return revision !== null && (revision >= atLeast || member?.isCurrent) ? revision : null
  }

  /** The revision of the member, once it has every write that was acknowledged before. Never rejects. */
  async catchUp(): Promise<number | null> {
    const member = this.isOpen ? findLocalMember(this.#etcd) : null
    if (member === null || !(await this.#link.follow(member.catchUp()))) return null
    // That has taken a turn of the event loop.
    this.#spent = 0
    return member.revision
  }

  get(keys: readonly string[], revision: number): Stored[] | null {
    const pairs = this.#pay(findLocalMember(this.#etcd)?.get(keys, revision))
    return pairs && pairs.map((pair, at) => pair ?? toMissing(keys[at] as string))
  }

  scan(range: TextRange, revision: number): Stored[] | null {
    return this.#pay(findLocalMember(this.#etcd)?.scan(range, revision))
  }

  #pay<Pair extends TextPair | undefined>(pairs: Pair[] | null | undefined): Pair[] | null {
    if (!pairs) return null
    const wasSpent = this.isSpent
    this.#spent += PAIRS_PER_READ
    for (const pair of pairs) this.#spent += 1 + (pair?.value.length ?? 0) / BYTES_PER_PAIR
    if (this.isSpent && !wasSpent) detached(() => this.#clock.schedule(() => (this.#spent = 0)))
    return pairs
  }
}
