/** The index file format: leaf pages in key order. */
import { assert, type Reader, Writer } from '@coracle/raft-core/internal'
import { yieldToEventLoop, type Run } from '../../tasks/run.ts'
import type { IoScheduler } from '../../tasks/scheduler.ts'
import { pause } from '../../tasks/task.ts'
import { block, checkHeader, FILE_HEADER, readBlock } from '../files/blocks.ts'
import type { StoredFile } from '../files/stored-file.ts'
import type { Key } from '../key.ts'
import type { Leases } from './leases.ts'
import { Page } from './page.ts'
import { walkPages, type Root, Tree } from './tree.ts'

const BLOCK_BYTES = 256 * 1024

/** Encodes an immutable view of the index as the chunks of an index file. */
export async function* indexFile(
  root: Root,
  scheduler: IoScheduler,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield FILE_HEADER
  let writer = new Writer()
  let lastKey: Key | null = null
  let live = 0
  for (const page of walkPages(root)) {
    assert(lastKey === null || lastKey < page.key(0), 'index pages are in key order')
    lastKey = page.key(page.count - 1)
    live += page.live
    page.write(writer)
    if (writer.length < BLOCK_BYTES) continue
    yield block(writer.finish())
    writer = new Writer(BLOCK_BYTES + BLOCK_BYTES / 8)
    await scheduler.run(pause())
  }
  assert(live === root.live, 'the index key count matches its pages')
  if (writer.length > 0) yield block(writer.finish())
}

/** Reads and verifies the blocks of an index file. */
export async function* indexBlocks(file: StoredFile): AsyncGenerator<Reader, void, undefined> {
  await checkHeader(file)
  for (let at = file.blocksAt; at < file.bytes;) {
    const { content, end } = await readBlock(file, at)
    yield content
    at = end
  }
}

/** Rebuilds the index from its blocks and reattaches keys to their leases. */
export async function readIndex(
  blocks: AsyncIterable<Reader>,
  leases: Leases,
  run: Run,
): Promise<Tree> {
  const tree = new Tree()
  const attach = leases.attach.bind(leases)
  for await (const content of blocks) {
    while (content.remaining > 0) tree.append((owner) => Page.read(content, owner, attach))
    await yieldToEventLoop(run)
  }
  return tree
}
