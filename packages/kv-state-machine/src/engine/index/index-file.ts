/** The index in a file: its pages in order of their keys. */
import { type Reader, Writer } from '@coracle/raft-core/codec'
import { pause, type TaskScheduler } from '../../tasks/task.ts'
import type { Leases } from './leases.ts'
import { Page } from './page.ts'
import { pagesOf, type Root, Tree } from './tree.ts'
import { block, checkHeader, FILE_HEADER, readBlock } from '../files/blocks.ts'
import { nextTurn, type Run } from '../../tasks/run.ts'
import type { StoredFile } from '../files/stored-file.ts'

const BLOCK_BYTES = 256 * 1024

/** Writes the pages of a frozen index. */
export async function* indexFile(
  root: Root,
  scheduler: TaskScheduler,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield FILE_HEADER
  let writer = new Writer()
  for (const page of pagesOf(root)) {
    page.write(writer)
    if (writer.length < BLOCK_BYTES) continue
    yield block(writer.finish())
    writer = new Writer(BLOCK_BYTES + BLOCK_BYTES / 8)
    await scheduler.run(pause())
  }
  if (writer.length > 0) yield block(writer.finish())
}

/** The blocks of pages in a file, each verified. */
export async function* indexBlocks(file: StoredFile): AsyncGenerator<Reader, void, undefined> {
  await checkHeader(file)
  for (let at = file.blocksAt; at < file.bytes;) {
    const { content, end } = await readBlock(file, at)
    yield content
    at = end
  }
}

/** Builds the index from its blocks, and attaches the keys that have a lease. */
export async function readIndex(
  blocks: AsyncIterable<Reader>,
  leases: Leases,
  run: Run,
): Promise<Tree> {
  const tree = new Tree()
  const attach = leases.attach.bind(leases)
  for await (const content of blocks) {
    while (content.remaining > 0) tree.append((owner) => Page.read(content, owner, attach))
    await nextTurn(run)
  }
  return tree
}
