import { beginSnapshot, type Command, type LogIndex, type StateMachine } from '@coracle/raft-core'
import { checkBytes, checkMethods } from '@coracle/raft-core/checks'
import type { Random } from '../environment/random.ts'
import { Fingerprint } from '../observers/fingerprint.ts'
import type { TestedMachine } from '../workload/workload.ts'

/** Size of the sequence number prefix that makes each command unique. */
const NUMBER_BYTES = 4

export function numbered(number: number, input: Uint8Array): Uint8Array {
  checkBytes('the result of encode', input)
  const bytes = new Uint8Array(NUMBER_BYTES + input.length)
  new DataView(bytes.buffer).setUint32(0, number)
  bytes.set(input, NUMBER_BYTES)
  return bytes
}

export function numberOf({ data }: Command): number {
  return new DataView(data.buffer, data.byteOffset, data.length).getUint32(0)
}

export interface MachineHooks {
  readonly applied: (command: Command) => void
  /** Called with a hash of all commands and results up to `index`. */
  readonly reached: (index: LogIndex, fingerprint: string) => void
  readonly digested: (index: LogIndex, digest: string) => void
  readonly restored: (index: LogIndex, fingerprint: string) => void
  /** Simulates call latency. Returns null if there is no delay. */
  readonly work: () => Promise<void> | null
}

/** A snapshot header, which identifies the sequence of commands that produced the snapshot. */
export interface Header {
  readonly index: LogIndex
  readonly fingerprint: string
  /** The `durableIndex` of a database. Default: `index`. */
  readonly storedIndex?: LogIndex
  /** The sync point of a database whose snapshot includes it. */
  readonly syncPoint?: string
}

const UNOBSERVED: MachineHooks = {
  applied() {},
  reached() {},
  digested() {},
  restored() {},
  work: () => null,
}

/**
 * Wraps the state machine under test and records its commands, results and snapshots, so that nodes
 * can be compared.
 */
export class ObservedMachine implements StateMachine {
  readonly durableIndex = 0
  readonly inner: TestedMachine<unknown, unknown>
  readonly #hooks: MachineHooks
  readonly #random: Random
  readonly #originIndex: LogIndex
  /** Resolves when the snapshot in progress has finished reading the state. */
  #reading: Promise<unknown> | null = null
  #index: LogIndex = 0
  #fingerprint = ''

  constructor(
    inner: TestedMachine<unknown, unknown>,
    hooks: MachineHooks,
    { random, originIndex }: { readonly random: Random; readonly originIndex: LogIndex },
  ) {
    checkMethods('the result of open', inner, ['apply', 'snapshot', 'restore'])
    if (inner.durableIndex > 0)
      throw new TypeError('a simulated state machine must be in memory: its durableIndex must be 0')
    this.inner = inner
    this.#hooks = hooks
    this.#random = random
    this.#originIndex = originIndex
  }

  apply(commands: readonly Command[]): readonly unknown[] | Promise<readonly unknown[]> {
    const work = this.#reading ?? this.#hooks.work()
    return work === null ? this.#apply(commands) : work.then(() => this.#apply(commands))
  }

  #apply(commands: readonly Command[]): readonly unknown[] | Promise<readonly unknown[]> {
    const bare = commands.map(({ index, term, data }) => ({
      index,
      term,
      data: data.subarray(NUMBER_BYTES),
    }))
    const results = this.inner.apply(bare)
    return results instanceof Promise
      ? results.then((late) => this.#note(commands, late))
      : this.#note(commands, results)
  }

  #note(commands: readonly Command[], results: readonly unknown[]): readonly unknown[] {
    for (const [at, command] of commands.entries()) {
      const fingerprint = new Fingerprint()
      fingerprint.add(`${this.#fingerprint} ${command.index} ${command.term}`)
      fingerprint.addBytes(command.data)
      fingerprint.addData(results[at])
      this.#index = command.index
      this.#fingerprint = fingerprint.toString()
      this.#hooks.applied(command)
      this.#hooks.reached(this.#index, this.#fingerprint)
    }
    if (this.#index % strideAt(this.#index - this.#originIndex) === 0) this.#digest()
    return results
  }

  #digest(): void {
    const digest = this.inner.digest?.()
    if (digest !== undefined && this.#index > 0) this.#hooks.digested(this.#index, digest)
  }

  snapshot(fields: Partial<Header> = {}): AsyncIterable<Uint8Array> {
    const header = { ...this.header(), ...fields }
    const { chunks, isLive } = beginSnapshot(this.inner)
    if (!isLive) return this.withHeader(header, chunks)
    const all = collect(chunks)
    this.#reading = Promise.allSettled([all]).then(() => (this.#reading = null))
    return this.withHeader(header, replay(all))
  }

  /** Returns the snapshot header for the current state. */
  header(): Header {
    this.#digest()
    return { index: this.#index, fingerprint: this.#fingerprint }
  }

  withHeader(header: Header, body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    return splitRandomly(encodeHeader(header), body, this.#random)
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { header, body } = await splitHeader(chunks)
    await this.inner.restore(body)
    await this.#hooks.work()
    this.restoredTo(header)
  }

  /** Rebuilds the state of a database. Observers see only the outcome, as after a restore. */
  async load(base: readonly Uint8Array[] | null, commands: readonly Command[]): Promise<void> {
    const settings = { random: this.#random, originIndex: this.#originIndex }
    const loader = new ObservedMachine(this.inner, UNOBSERVED, settings)
    if (base !== null) await loader.restore(replay(base))
    await loader.apply(commands)
    this.restoredTo(loader.header())
  }

  /** Records that the state machine restored a snapshot. */
  restoredTo(header: Header): void {
    this.#index = header.index
    this.#fingerprint = header.fingerprint
    this.#hooks.restored(header.index, header.fingerprint)
    this.#digest()
  }
}

/** Returns a snapshot of the initial state in {@link ObservedMachine} format. */
export async function* emptySnapshot(inner: StateMachine): AsyncGenerator<Uint8Array> {
  yield encodeHeader({ index: 0, fingerprint: '' })
  yield* beginSnapshot(inner).chunks
}

function encodeHeader(header: Header): Uint8Array {
  const text = new TextEncoder().encode(JSON.stringify(header))
  return numbered(text.length, text)
}

export async function collect(chunks: AsyncIterable<Uint8Array>): Promise<readonly Uint8Array[]> {
  const all: Uint8Array[] = []
  for await (const chunk of chunks) all.push(chunk)
  return all
}

export async function* replay(
  chunks: readonly Uint8Array[] | Promise<readonly Uint8Array[]>,
): AsyncGenerator<Uint8Array> {
  yield* await chunks
}

/**
 * Upper bound on the number of state digests computed while the log doubles in length. Digests
 * become less frequent because hashing a larger state takes longer.
 */
const DIGESTS_PER_DOUBLING = 256

/**
 * Returns the number of log entries between state digests. All nodes compute digests at the same
 * indexes, so that they can be compared.
 */
function strideAt(entries: number): number {
  return 2 ** Math.ceil(Math.log2(Math.max(1, entries / DIGESTS_PER_DOUBLING)))
}

async function* splitRandomly(
  header: Uint8Array,
  body: AsyncIterable<Uint8Array>,
  random: Random,
): AsyncGenerator<Uint8Array> {
  yield* pieces(header, random)
  for await (const chunk of body) yield* pieces(chunk, random)
}

/** Splits bytes into random chunks. Chunk size scales with the input to bound the transfer time. */
function* pieces(bytes: Uint8Array, random: Random): Generator<Uint8Array> {
  const most = Math.max(200, Math.ceil(bytes.length / 20))
  for (let start = 0; start < bytes.length;) {
    const end = Math.min(bytes.length, start + random.whole(1, most))
    yield bytes.slice(start, end)
    start = end
  }
}

export async function splitHeader(
  chunks: AsyncIterable<Uint8Array>,
): Promise<{ readonly header: Header; readonly body: AsyncIterable<Uint8Array> }> {
  const source = chunks[Symbol.asyncIterator]()
  let bytes = new Uint8Array(0)
  for (;;) {
    const end = bytes.length < NUMBER_BYTES ? null : NUMBER_BYTES + lengthIn(bytes)
    if (end !== null && bytes.length >= end) {
      const text = new TextDecoder().decode(bytes.subarray(NUMBER_BYTES, end))
      return { header: JSON.parse(text) as Header, body: continueFrom(bytes.subarray(end), source) }
    }
    const { value, done } = await source.next()
    if (done === true) throw new RangeError('a snapshot ends before its header')
    const longer = new Uint8Array(bytes.length + value.length)
    longer.set(bytes)
    longer.set(value, bytes.length)
    bytes = longer
  }
}

function lengthIn(bytes: Uint8Array): number {
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(0)
}

async function* continueFrom(
  first: Uint8Array,
  source: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  if (first.length > 0) yield first
  for (;;) {
    const { value, done } = await source.next()
    if (done === true) return
    yield value
  }
}
