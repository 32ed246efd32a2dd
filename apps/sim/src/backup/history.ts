/**
 * A model of the writes to one cluster. A restore starts a new history.
 *
 * Each writer has its own keys, and numbers its writes. A write also stores its number in the
 * writer's counter key, so any state reveals exactly which writes it must contain.
 */
import type { EtcdClient, Pair } from '@coracle/etcd-client'
import { BACKUP_KEYS } from '@coracle/etcd-protocol/internal'

export const WRITERS: readonly string[] = ['a', 'b']

/** The prefix of the keys that leases and `put-back` can change, which this model excludes. */
export const VOLATILE = 'volatile/'

/** The prefix of the keys that record each write for `Invariants`. This model excludes them too. */
export const APPLIED = 'applied/'

/** Returns the numbers that `Invariants` gave to the writes that created these keys. */
export function listApplied(keys: Iterable<string>): readonly number[] {
  return [...keys].flatMap((key) =>
    key.startsWith(APPLIED) ? Number(key.slice(APPLIED.length)) : [],
  )
}

export interface Write {
  /** The new values by key, including the counter key. Null deletes the key. */
  readonly changes: ReadonlyMap<string, string | null>
  readonly sentAt: number
  /** Infinity until the write is acknowledged. */
  acknowledgedAt: number
  /** Null until the write is acknowledged. */
  revision: number | null
}

/** The keys of a cluster or a backup at one revision. */
export interface State {
  readonly revision: number
  readonly pairs: ReadonlyMap<string, Pick<Pair, 'text' | 'modRevision' | 'lease'>>
}

/** Reads all keys at a revision. */
export async function readState(client: EtcdClient, revision: number): Promise<State> {
  const read = await client.range({ prefix: '' }, { revision })
  const pairs = new Map(read.pairs.map((pair) => [pair.keyText, pair]))
  return { revision, pairs }
}

export function counterKey(writer: string): string {
  return `${writer}/count`
}

export class History {
  readonly #writes = new Map<string, Write[]>(WRITERS.map((writer) => [writer, []]))

  writesOf(writer: string): Write[] {
    return this.#writes.get(writer) ?? []
  }

  /** Returns the history of a cluster that is restored to this state. */
  fork(state: State): History {
    const forked = new History()
    for (const writer of WRITERS) forked.writesOf(writer).push(...this.#split(writer, state)[0])
    return forked
  }

  /** Returns when the first write that the state lacks was acknowledged, or Infinity. */
  findFirstMissing(state: State): number {
    const times = WRITERS.map((writer) => this.#split(writer, state)[1]?.acknowledgedAt)
    return Math.min(...times.map((time) => time ?? Infinity))
  }

  /** Returns when the last write that the state contains was sent, or 0. */
  findLastIncluded(state: State): number {
    return Math.max(...WRITERS.map((writer) => this.#split(writer, state)[0].at(-1)?.sentAt ?? 0))
  }

  /** Describes how the state differs from the model at its revision. Null if they are equal. */
  compare(state: State): string | null {
    const expected = new Map<string, Write>()
    for (const writer of WRITERS) {
      const [included, next] = this.#split(writer, state)
      if ((next?.revision ?? Infinity) <= state.revision)
        return `lacks the write of revision ${next?.revision}`
      for (const write of included) for (const key of write.changes.keys()) expected.set(key, write)
    }
    for (const key of new Set([...expected.keys(), ...state.pairs.keys()])) {
      const [write, pair] = [expected.get(key), state.pairs.get(key)]
      if ([BACKUP_KEYS.prefix, VOLATILE, APPLIED].some((prefix) => key.startsWith(prefix))) continue
      if ((write?.changes.get(key) ?? null) !== (pair?.text ?? null))
        return `has a wrong value for ${key}`
      const revision = write?.revision ?? pair?.modRevision ?? 0
      if (revision > state.revision || revision !== (pair?.modRevision ?? revision))
        return `has a wrong revision for ${key}`
    }
    return null
  }

  /** Returns the writer's writes that the state contains, and its next write. */
  #split(writer: string, { pairs }: State): readonly [readonly Write[], Write | undefined] {
    const count = Number(pairs.get(counterKey(writer))?.text ?? 0)
    const writes = this.writesOf(writer)
    return [writes.slice(0, count), writes[count]]
  }
}
