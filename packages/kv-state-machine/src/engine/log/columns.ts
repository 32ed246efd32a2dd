import { NO_REF, type Ref, type Sequence } from '../ref.ts'

/** References to older versions of the same key. */
export interface Ancestry {
  readonly previous: Ref
  /** Skip pointer to an older version, which makes searching n versions O(log n). */
  readonly jump: Ref
  /** The number of versions that the `jump` pointer skips. */
  readonly span: number
}

export const NO_ANCESTRY: Ancestry = { previous: NO_REF, jump: NO_REF, span: 0 }

/** The metadata of one record. */
export interface Row {
  readonly sequence: Sequence
  readonly main: number
  readonly tombstone: boolean
  readonly ancestry: Ancestry
  /** The offset at which the record ends. */
  readonly end: number
}

const FIRST_SLOTS = 64

/** Sequence numbers and revisions are stored as 32-bit deltas from the segment's first record. */
export const MAX_DISTANCE: number = 2 ** 31

/**
 * In-memory metadata for a segment's records, with one array per field. The arrays are append-only,
 * so point-in-time views can share them.
 */
export class Columns {
  readonly first: Sequence
  readonly firstRevision: number
  #count = 0
  /** Start offset of each record, followed by the end offset of the last record. */
  #offsets: Uint32Array
  /**
   * Each record's revision and tombstone flag, packed as
   * `2 * (revision - firstRevision) + tombstone`. Segments written by version 0.1 can overflow 32
   * bits, and then use a Float64Array.
   */
  #revisions: Uint32Array | Float64Array
  /**
   * Each record's sequence number, relative to `first`. Null if the sequence numbers are
   * consecutive and need not be stored.
   */
  #sequences: Uint32Array | null = null
  /**
   * Links to older versions of each record's key, stored as (previous, jump, span) triples.
   * Allocated on first use.
   */
  #links: Float64Array | null = null

  /** `slots` is the initial capacity. */
  constructor(first: Sequence, firstRevision: number, slots: number = FIRST_SLOTS) {
    this.first = first
    this.firstRevision = firstRevision
    this.#offsets = new Uint32Array(slots + 1)
    this.#revisions = new Uint32Array(slots)
  }

  get count(): number {
    return this.#count
  }

  /** Whether any record links to an earlier version. */
  get hasLinks(): boolean {
    return this.#links !== null
  }

  /**
   * Whether the sequence number and revision fit in 32-bit deltas from the segment's first record.
   */
  reaches(sequence: Sequence, main: number): boolean {
    return sequence - this.first < MAX_DISTANCE && main - this.firstRevision < MAX_DISTANCE
  }

  append({ sequence, main, tombstone, ancestry, end }: Row): void {
    const slot = this.#count
    if (slot === this.#revisions.length) this.#grow()
    if (sequence !== this.first + slot) this.#sequences ??= this.#consecutive()
    if (this.#sequences !== null) this.#sequences[slot] = sequence - this.first
    if (ancestry.previous !== NO_REF) {
      this.#links ??= new Float64Array(3 * this.#revisions.length)
      this.#links[3 * slot] = ancestry.previous
      this.#links[3 * slot + 1] = ancestry.jump
      this.#links[3 * slot + 2] = ancestry.span
    }
    if (main - this.firstRevision >= MAX_DISTANCE && this.#revisions instanceof Uint32Array)
      this.#revisions = Float64Array.from(this.#revisions)
    this.#revisions[slot] = 2 * (main - this.firstRevision) + (tombstone ? 1 : 0)
    this.#offsets[slot + 1] = end
    this.#count += 1
  }

  /** Releases spare capacity once the segment is complete. */
  trim(): void {
    this.#resize(this.#count)
  }

  /**
   * Returns a read-only copy without the pointers to older key versions, which account for most of
   * the memory usage.
   */
  withoutLinks(): Columns {
    const columns = new Columns(this.first, this.firstRevision, 0)
    columns.#count = this.#count
    columns.#offsets = this.#offsets
    columns.#revisions = this.#revisions
    columns.#sequences = this.#sequences
    return columns
  }

  /** Returns a record's start offset. Pass `count` for the end of the last record. */
  offset(slot: number): number {
    return this.#offsets[slot] as number
  }

  sequence(slot: number): Sequence {
    return this.first + (this.#sequences === null ? slot : (this.#sequences[slot] as number))
  }

  /**
   * Returns the index of the record with this sequence number, or -1 if there is no such record.
   */
  slotOf(sequence: Sequence): number {
    const slot = this.slotFrom(sequence)
    return slot < this.#count && this.sequence(slot) === sequence ? slot : -1
  }

  /**
   * Returns the index of the first record whose sequence number is >= `sequence`, or `count` if
   * there is no such record.
   */
  slotFrom(sequence: Sequence): number {
    if (this.#sequences === null) return Math.min(Math.max(sequence - this.first, 0), this.#count)
    return this.#search((slot) => this.sequence(slot) < sequence)
  }

  /**
   * Returns the index of the first record whose revision is greater than the given revision, or
   * `count` if there is no such record.
   */
  slotAfterRevision(main: number): number {
    return this.#search((slot) => this.main(slot) <= main)
  }

  main(slot: number): number {
    return this.firstRevision + Math.floor((this.#revisions[slot] as number) / 2)
  }

  isTombstone(slot: number): boolean {
    return ((this.#revisions[slot] as number) & 1) === 1
  }

  previous(slot: number): Ref {
    return this.#links === null ? NO_REF : (this.#links[3 * slot] as number)
  }

  jump(slot: number): Ref {
    return this.#links === null ? NO_REF : (this.#links[3 * slot + 1] as number)
  }

  span(slot: number): number {
    return this.#links === null ? 0 : (this.#links[3 * slot + 2] as number)
  }

  #search(isBefore: (slot: number) => boolean): number {
    let low = 0
    let high = this.#count
    while (low < high) {
      const middle = (low + high) >>> 1
      if (isBefore(middle)) low = middle + 1
      else high = middle
    }
    return low
  }

  #consecutive(): Uint32Array {
    const sequences = new Uint32Array(this.#revisions.length)
    for (let slot = 0; slot < this.#count; slot++) sequences[slot] = slot
    return sequences
  }

  #grow(): void {
    this.#resize(2 * this.#count)
  }

  #resize(slots: number): void {
    this.#offsets = resized(this.#offsets, new Uint32Array(slots + 1))
    const Revisions = this.#revisions instanceof Uint32Array ? Uint32Array : Float64Array
    this.#revisions = resized(this.#revisions, new Revisions(slots))
    if (this.#sequences !== null) this.#sequences = resized(this.#sequences, new Uint32Array(slots))
    if (this.#links !== null) this.#links = resized(this.#links, new Float64Array(3 * slots))
  }
}

function resized<Column extends Uint32Array | Float64Array>(from: Column, to: Column): Column {
  to.set(from.length > to.length ? from.subarray(0, to.length) : from)
  return to
}
