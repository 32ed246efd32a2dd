/** Test messages that respect the size limit of a transport. */
import type { Transport } from '../contracts/transport.ts'
import type { AppendEntries } from '../messages.ts'
import { fitTransport } from '../node/proposals/size-limits.ts'
import { resolveOptions } from '../options.ts'
import type { Entry } from '../types.ts'
import { seededBytes } from './check.ts'

/** More than the encoded size of an entry without data. */
const ENTRY_OVERHEAD_BYTES = 32

/** Lowers a size to that of the largest command that a node would send with this transport. */
export function fitCommand(transport: Transport, maxCommandBytes: number): number {
  return fitTransport({ ...resolveOptions({}), maxCommandBytes }, transport).maxCommandBytes
}

/** Shrinks or omits the last entries of a batch, so that it fits in one message. */
function fitBatch(transport: Transport, sizes: readonly number[]): number[] {
  const fitted = []
  let freeBytes = fitCommand(transport, Infinity)
  for (const size of sizes) {
    if (freeBytes < 0) break
    fitted.push(Math.min(size, freeBytes))
    freeBytes -= size + ENTRY_OVERHEAD_BYTES
  }
  return fitted
}

export function isAscending(rounds: readonly number[]): boolean {
  return rounds.every((round, at) => at === 0 || round > (rounds[at - 1] as number))
}

/** Returns a message from a to b with entries of these sizes, as far as they fit. */
export function appendEntries(
  transport: Transport,
  sizes: readonly number[],
  first: number = 1,
): AppendEntries {
  const entries = fitBatch(transport, sizes).map((size, at): Entry => {
    const index = first + at
    return { index, term: 7, type: 'command', data: seededBytes(size, index) }
  })
  const prevLog = { term: first === 1 ? 0 : 7, index: first - 1 }
  return {
    type: 'append-entries',
    from: 'a',
    to: 'b',
    term: 7,
    prevLog,
    entries,
    commitIndex: 0,
    round: 0,
  }
}
