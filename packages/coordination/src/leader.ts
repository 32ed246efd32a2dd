/** Who leads, for those who do not campaign themselves. */
import { Code, type EtcdClient, type Pair } from '@coracle/etcd-client'
import { checkOptions, type Lock, locksOf, type ObserveOptions } from './options.ts'
import { hasCode, isAbortOf, isTransient, pause, retry, RETRY_MS } from './waiting.ts'

export interface Leader {
  /** The `value` of its options. */
  readonly value: string
  readonly token: number
}

/** A leader, with the key by which it leads. */
export interface ObservedLeader extends Leader {
  readonly key: string
}

/** The oldest request in the queue of a name, as it was at a revision. */
interface Head {
  readonly pair: Pair | null
  readonly revision: number
}

/**
 * Yields who leads or holds the name now, and then whenever that or its value changes; null stands for
 * nobody. A leader that has come and gone before the loop asks for the next one may be left out.
 *
 * It waits through outages of any length, during which its last answer may be out of date. It ends when
 * the loop is left or the signal aborts, and throws the client's error if the cluster refuses it.
 *
 * @example
 * ```ts
 * for await (const leader of observeLeader(etcd, 'primary', { signal })) address = leader?.value
 * ```
 */
export function observeLeader(
  etcd: EtcdClient,
  name: string,
  options: ObserveOptions = {},
): AsyncIterable<ObservedLeader | null> {
  checkOptions(options, ['prefix', 'signal'])
  const { prefix = '', signal = new AbortController().signal } = options
  const lock = locksOf(etcd, { prefix })(name)
  return { [Symbol.asyncIterator]: () => observe(lock, signal) }
}

export async function readLeader(lock: Lock, signal?: AbortSignal): Promise<Leader | null> {
  const { pair } = await readHead(lock, signal)
  return pair && toLeader(pair)
}

async function* observe(lock: Lock, signal: AbortSignal): AsyncGenerator<ObservedLeader | null> {
  let last: Head | undefined
  try {
    do {
      const head = await retry(lock.clock, () => readHead(lock, signal), signal)
      const { pair } = head
      if (last === undefined || !isSame(last.pair, pair))
        yield pair && { ...toLeader(pair), key: pair.keyText }
      last = head
    } while (await mayHaveChanged(lock, last, signal))
  } catch (error) {
    if (!isAbortOf(signal, error)) throw error
  }
}

async function readHead({ etcd, name }: Lock, signal: AbortSignal | undefined): Promise<Head> {
  const oldest = { sortBy: 'createRevision', limit: 1, signal } as const
  const { pairs, revision } = await etcd.range({ prefix: `${name}/` }, oldest)
  return { pair: pairs[0] ?? null, revision }
}

/** Waits until the queue must be read again. False if the signal has aborted or the client was closed. */
async function mayHaveChanged(lock: Lock, head: Head, signal: AbortSignal): Promise<boolean> {
  // Candidates that come and go behind a leader change nothing.
  const keys = head.pair?.key ?? { prefix: `${lock.name}/` }
  try {
    for await (const _ of lock.etcd.watch(keys, { startRevision: head.revision + 1, signal }))
      return true
    return false
  } catch (error) {
    // The history was compacted, or the cluster was restored or replaced.
    if (!hasCode(error, Code.OUT_OF_RANGE, Code.ABORTED) && !isTransient(error)) throw error
    await pause(lock.clock, RETRY_MS, signal)
    return true
  }
}

function toLeader({ text, createRevision }: Pair): Leader {
  return { value: text, token: createRevision }
}

function isSame(before: Pair | null, now: Pair | null): boolean {
  return (
    before?.keyText === now?.keyText &&
    before?.createRevision === now?.createRevision &&
    before?.text === now?.text
  )
}
