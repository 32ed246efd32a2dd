import {
  type AppendBatch,
  type Entry,
  type HardState,
  INITIAL_HARD_STATE,
  type LogIndex,
  ORIGIN,
  type Owner,
  type Position,
  type SnapshotMeta,
  type Stored,
  formatPosition,
  type Term,
  type TermRun,
} from '@coracle/raft-core'

/** A stored snapshot. Its state is the list of commands applied so far. */
export interface StoredState {
  readonly meta: SnapshotMeta
  readonly state: readonly string[]
}

/** The disk of one node in a scenario. Writes are atomic. */
export class ScenarioDisk {
  #hardState: HardState = INITIAL_HARD_STATE
  #owner: Owner | null = null
  #compacted: Position = ORIGIN
  #entries: readonly Entry[] = []
  #snapshot: StoredState | null = null

  append({ reset, entries, hardState, owner }: AppendBatch): void {
    if (reset !== null) {
      this.#compacted = reset
      this.#entries = []
    }
    const first = entries[0]
    if (first !== undefined)
      this.#entries = [...this.#entries.filter((kept) => kept.index < first.index), ...entries]
    if (hardState !== null) this.#hardState = hardState
    if (owner !== undefined) this.#owner = owner
  }

  get log(): readonly Entry[] {
    return this.#entries
  }

  entries(from: LogIndex, to: LogIndex): readonly Entry[] | null {
    if (from <= this.#compacted.index) return null
    return this.#entries.filter(({ index }) => index >= from && index < to)
  }

  compact(position: Position): void {
    this.#compacted = position
    this.#entries = this.#entries.filter((kept) => kept.index > position.index)
  }

  get snapshot(): StoredState | null {
    return this.#snapshot
  }

  writeSnapshot(snapshot: StoredState): void {
    this.#snapshot = snapshot
  }

  /**
   * Replaces the log with one entry per element of `terms`. The first entry holds the initial
   * membership, and the others are commands.
   */
  forge(term: Term, terms: readonly Term[]): void {
    const [founding] = this.#entries
    if (founding === undefined || terms[0] !== founding.term)
      throw new Error('a log begins with the founding entry of the cluster')
    const commands = terms.slice(1).map((of, at): Entry => {
      const position = { term: of, index: at + 2 }
      return {
        ...position,
        type: 'command',
        data: new TextEncoder().encode(formatPosition(position)),
      }
    })
    this.#entries = [founding, ...commands]
    // The forged log has no entry with a cluster id.
    this.#owner &&= { ...this.#owner, cluster: null }
    this.#hardState = { term, votedFor: null, commitIndex: 1 }
  }

  /**
   * Simulates loss of durable data. Drops the entries starting at `index`, or all data if `index`
   * is 0.
   */
  lose(index: LogIndex): void {
    this.#entries = this.#entries.filter((kept) => kept.index < index)
    if (index > 0) return
    this.#hardState = INITIAL_HARD_STATE
    this.#owner = null
    this.#compacted = ORIGIN
    this.#snapshot = null
  }

  load(): Stored {
    const termRuns: TermRun[] = []
    for (const { index, term } of this.#entries)
      if (termRuns.at(-1)?.term !== term) termRuns.push({ from: index, term })
    return {
      hardState: this.#hardState,
      snapshot: this.#snapshot?.meta ?? null,
      compacted: this.#compacted,
      lastIndex: this.#entries.at(-1)?.index ?? this.#compacted.index,
      termRuns,
      memberships: this.#entries.filter((entry) => entry.type === 'membership'),
      owner: this.#owner,
    }
  }
}
