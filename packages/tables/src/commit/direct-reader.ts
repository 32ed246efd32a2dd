/**
 * Fast path that reads directly from an embedded member. A null result means the caller must fall
 * back to an RPC.
 */
import type { EtcdClient } from '@coracle/etcd-client'
import {
  type Clock,
  detached,
  findLocalMember,
  type TextPair,
  type TextRange,
} from '@coracle/etcd-client/internal'
import type { ClusterLink } from './cluster-link.ts'
import { type Stored, toMissing } from './stored.ts'

/**
 * Maximum number of key-value pairs to read before yielding to the event loop. Reading and
 * processing this many takes about 20 ms.
 */
const BUDGET = 4_000
const PAIRS_PER_READ = 8
const BYTES_PER_PAIR = 1_024

export class DirectReader {
  readonly #etcd: EtcdClient
  readonly #link: ClusterLink
  readonly #clock: Clock
  #spent = 0

  constructor(etcd: EtcdClient, link: ClusterLink, clock: Clock) {
    this.#etcd = etcd
    this.#link = link
    this.#clock = clock
  }

  get isOpen(): boolean {
    return (findLocalMember(this.#etcd)?.revision ?? null) !== null
  }

  /**
   * Whether readers must yield to the event loop. Direct reads are synchronous, so a read loop
   * could otherwise block heartbeats.
   */
  get isSpent(): boolean {
    return this.#spent >= BUDGET
  }

  /**
   * Returns the embedded member's current revision. Returns null if the member is behind
   * `minRevision` and is not known to be up to date.
   */
  findRevision(minRevision: number): number | null {
    const member = findLocalMember(this.#etcd)
    const revision = member?.revision ?? null
    return revision !== null && (revision >= minRevision || member?.isCurrent) ? revision : null
  }

  /**
   * Waits for the member to apply all acknowledged writes, then returns its revision. Never
   * rejects.
   */
  async catchUp(): Promise<number | null> {
    const member = this.isOpen ? findLocalMember(this.#etcd) : null
    if (member === null || !(await this.#link.follow(member.catchUp()))) return null
    // The `await` above yielded to the event loop, so reset the count of synchronous reads.
    this.#spent = 0
    return member.revision
  }

  get(keys: readonly string[], revision: number): Stored[] | null {
    const pairs = this.#chargeBudget(findLocalMember(this.#etcd)?.get(keys, revision))
    return pairs && pairs.map((pair, at) => pair ?? toMissing(keys[at] as string))
  }

  scan(range: TextRange, revision: number): Stored[] | null {
    return this.#chargeBudget(findLocalMember(this.#etcd)?.scan(range, revision))
  }

  scanKeys(range: TextRange, revision: number): readonly string[] | null {
    const member = findLocalMember(this.#etcd)
    if (!member?.scanKeys) return this.scan(range, revision)?.map(({ key }) => key) ?? null
    const keys = member.scanKeys(range, revision)
    if (keys !== null) this.#spend(keys.length)
    return keys
  }

  #chargeBudget<Pair extends TextPair | undefined>(
    pairs: Pair[] | null | undefined,
  ): Pair[] | null {
    if (!pairs) return null
    let bytes = 0
    for (const pair of pairs) bytes += pair?.value.length ?? 0
    this.#spend(pairs.length + bytes / BYTES_PER_PAIR)
    return pairs
  }

  #spend(pairs: number): void {
    const wasSpent = this.isSpent
    this.#spent += PAIRS_PER_READ + pairs
    if (this.isSpent && !wasSpent) detached(() => this.#clock.schedule(() => (this.#spent = 0)))
  }
}
