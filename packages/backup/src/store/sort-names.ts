/**
 * Sorts file names with an external merge sort. Directory listings are unordered, and may be too
 * large to sort in memory.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { readFully } from '@coracle/storage-file/internal'
import { spool } from '../base/spool.ts'

/**
 * Maximum number of names in one in-memory sort. An agent normally writes fewer files than this per
 * day, so most listings do not spill to disk.
 */
const RUN_NAMES = 20_000
/** Names per block. The merge keeps one block of each sorted run in memory. */
const BLOCK_NAMES = 128
/** NUL cannot appear in a file name. */
const SEPARATOR = '\0'

interface Block {
  readonly position: number
  readonly bytes: number
}

/**
 * Yields names in sorted order. Most callers need only the first few names, so the first batch is
 * computed in memory. If the caller reads further, the remaining names are sorted on disk.
 */
export async function* sortNames(
  list: (after?: string) => AsyncIterable<string>,
  scratch: string,
  runNames: number = RUN_NAMES,
): AsyncGenerator<string> {
  const first: string[] = []
  let last: string | undefined
  for await (const name of list()) {
    if (last !== undefined && name > last) continue
    if (first.push(name) < 1.25 * runNames) continue
    first.sort().length = runNames
    last = first.at(-1)
  }
  yield* first.splice(0).sort()
  if (last !== undefined) yield* spillAndMerge(sortRuns(list(last), runNames), scratch)
}

async function* spillAndMerge(
  sorted: AsyncIterable<string[]>,
  scratch: string,
): AsyncGenerator<string> {
  const runs: Block[][] = []
  async function* encodeRuns(): AsyncGenerator<Uint8Array> {
    let position = 0
    for await (const run of sorted) {
      const blocks: Block[] = []
      while (run.length > 0) {
        const block = deflateRawSync(run.splice(0, BLOCK_NAMES).join(SEPARATOR), { level: 1 })
        blocks.push({ position, bytes: block.length })
        position += block.length
        yield block
      }
      runs.push(blocks)
    }
  }
  await using file = await spool(encodeRuns(), scratch)
  yield* merge(runs.map((blocks) => readRun(file.source, blocks)))
}

async function* sortRuns(names: AsyncIterable<string>, runNames: number): AsyncGenerator<string[]> {
  const run: string[] = []
  for await (const name of names) if (run.push(name) === runNames) yield run.splice(0).sort()
  yield run.sort()
}

async function* readRun(
  file: Parameters<typeof readFully>[0],
  blocks: readonly Block[],
): AsyncGenerator<string> {
  for (const { position, bytes } of blocks)
    yield* String(inflateRawSync(await readFully(file, position, bytes))).split(SEPARATOR)
}

async function* merge(runs: readonly AsyncIterator<string>[]): AsyncGenerator<string> {
  // The smallest unread name from each sorted run. The array is in descending order, so `pop`
  // returns the next name to yield.
  const heads: { readonly name: string; readonly run: AsyncIterator<string> }[] = []
  const advance = async (run: AsyncIterator<string>): Promise<void> => {
    const next = await run.next()
    if (next.done) return
    const at = heads.findLastIndex(({ name }) => name > next.value) + 1
    heads.splice(at, 0, { name: next.value, run })
  }
  for (const run of runs) await advance(run)
  for (let head = heads.pop(); head !== undefined; head = heads.pop()) {
    yield head.name
    await advance(head.run)
  }
}
