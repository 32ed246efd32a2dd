import type { KvEvent, KvPair, KvStateMachine } from '@coracle/kv-state-machine'

/** The prefix of the keys that clients watch and mirror. */
export const PREFIX = '/'

const encoder = new TextEncoder()
const decoder = new TextDecoder()
const WATCHED = { key: encoder.encode(PREFIX), rangeEnd: encoder.encode('0') }

interface State {
  /** The description of each pair, by key. */
  readonly pairs: ReadonlyMap<string, string>
  /** The number of events up to and including this revision. */
  readonly eventCount: number
}

/**
 * The watched keys at every revision, as read from the first member that applies it. The expected
 * events are the differences between revisions, so they do not depend on the watch implementation.
 */
export class History {
  /** Within a revision, events are in key order. Transactions must write in that order. */
  readonly events: string[] = []
  readonly #states: State[] = [{ pairs: new Map(), eventCount: 0 }]

  /** The latest revision that any member has applied. */
  get revision(): number {
    return this.#states.length
  }

  at(revision: number): State {
    const state = this.#states[revision - 1]
    if (state === undefined) throw new Error(`no member has applied revision ${revision}`)
    return state
  }

  follow(stateMachine: KvStateMachine): void {
    stateMachine.followWork(({ type }) => () => {
      if (type !== 'range' && stateMachine.revision > this.revision) this.#record(stateMachine)
    })
  }

  #record(stateMachine: KvStateMachine): void {
    const before = this.at(this.revision).pairs
    const result = stateMachine.range(WATCHED)
    if (result.type === 'failure') throw new Error(result.code)
    const pairs = new Map([...result.kvs].map((kv) => [decoder.decode(kv.key), describePair(kv)]))
    for (const key of [...new Set([...before.keys(), ...pairs.keys()])].sort())
      if (pairs.get(key) !== before.get(key))
        this.events.push(pairs.get(key) ?? `${key} deleted at ${result.revision}`)
    this.#states.push({ pairs, eventCount: this.events.length })
  }
}

export function describePair(pair: Pick<KvPair, 'key' | 'value' | 'modRevision'>): string {
  const value = decoder.decode(pair.value.subarray(0, 8)).trim()
  return `${decoder.decode(pair.key)}=${value} at ${pair.modRevision}`
}

export function describeEvent({ type, pair }: KvEvent): string {
  return type === 'put' ? describePair(pair) : `${pair.keyText} deleted at ${pair.modRevision}`
}
