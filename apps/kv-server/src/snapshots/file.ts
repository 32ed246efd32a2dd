/** A snapshot file, as `etcdctl snapshot save` writes it, or the database of a stopped etcd. */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { type BoltSource, isBoltFile } from '@coracle/bolt-file'
import { SNAPSHOT_BLOCK_BYTES, SNAPSHOT_DIGEST_BYTES } from '@coracle/etcd-api'
import { encodeSnapshot, type KvContents } from '@coracle/kv-state-machine'
import { progressBar } from '../status-line.ts'
import type { SnapshotContent } from './content.ts'
import { coracleSnapshot } from './coracle-format.ts'
import { etcdSnapshot } from './etcd-format.ts'

/** A snapshot file is unreadable or corrupt, or cannot be restored. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError'
}

/** An open file. Rejects with a {@link SnapshotError} if it is corrupted. */
export interface SnapshotFile extends SnapshotContent {
  /** Rejects with etcd's message unless the file ends with the SHA-256 of the preceding bytes. */
  checkDigest(): Promise<void>
  /** Encodes the contents of this file as a snapshot of the state machine. */
  encode(contents: KvContents): AsyncIterable<Uint8Array>
}

/** Opens the file for as long as `use` runs. A terminal shows the progress. */
export async function withSnapshot<Result>(
  path: string,
  use: (file: SnapshotFile) => Promise<Result>,
): Promise<Result> {
  const failure = (problem: string) => (cause: unknown) => {
    const reason = cause instanceof Error ? cause.message : String(cause)
    throw new SnapshotError(`snapshot ${path} ${problem}: ${reason}`, { cause })
  }
  const unreadable = failure('cannot be read')
  const corrupted = failure('is corrupted')
  const handle = await open(path).catch(unreadable)
  using bar = progressBar(process.stderr)
  try {
    const { size: sizeBytes } = await handle.stat().catch(unreadable)
    let count = (_bytes: number): void => {}
    const file = { path, handle, sizeBytes, onRead: (bytes: number) => count(bytes) }
    const content = await contentOf(file).catch(unreadable)
    return await use({
      checkDigest() {
        count = bar.begin('verifying', sizeBytes)
        return checkDigest(file)
      },
      status() {
        // The structure is checked first, then the content is read.
        count = bar.begin('reading', 2 * sizeBytes)
        return content.status().catch(corrupted)
      },
      contents() {
        count = bar.begin('restoring', sizeBytes)
        return content.contents().catch(corrupted)
      },
      async *encode(contents) {
        try {
          yield* encodeSnapshot(contents)
        } catch (error) {
          corrupted(error)
        }
      },
    })
  } finally {
    await handle.close()
  }
}

interface OpenFile {
  readonly path: string
  readonly handle: FileHandle
  readonly sizeBytes: number
  readonly onRead: (bytes: number) => void
}

async function contentOf(file: OpenFile): Promise<SnapshotContent> {
  const { handle, sizeBytes, onRead } = file
  const start = new Uint8Array(SNAPSHOT_BLOCK_BYTES)
  await handle.read(start, 0, start.length, 0)
  const databaseBytes = sizeBytes - (hasDigest(sizeBytes) ? SNAPSHOT_DIGEST_BYTES : 0)
  const source: BoltSource = {
    async read(...range) {
      const result = await handle.read(...range)
      onRead(result.bytesRead)
      return result
    },
  }
  return isBoltFile(start)
    ? etcdSnapshot({ source, sizeBytes: databaseBytes })
    : coracleSnapshot(start, { sizeBytes, read: (from, to) => bytesOf(file, from, to) })
}

/** As in etcd, the size of the file tells. */
function hasDigest(sizeBytes: number): boolean {
  return sizeBytes % SNAPSHOT_BLOCK_BYTES === SNAPSHOT_DIGEST_BYTES
}

async function checkDigest(file: OpenFile): Promise<void> {
  const { sizeBytes } = file
  if (!hasDigest(sizeBytes))
    throw new SnapshotError('snapshot missing hash but --skip-hash-check=false')
  const end = sizeBytes - SNAPSHOT_DIGEST_BYTES
  const hash = createHash('sha256')
  for await (const chunk of bytesOf(file, 0, end)) hash.update(chunk)
  const found = hash.digest('hex')
  let wanted = ''
  for await (const chunk of bytesOf(file, end, sizeBytes))
    wanted += Buffer.from(chunk).toString('hex')
  if (found !== wanted) throw new SnapshotError(`expected sha256 [${wanted}], got [${found}]`)
}

async function* bytesOf(
  { path, onRead }: OpenFile,
  from: number,
  to: number,
): AsyncGenerator<Uint8Array> {
  if (from >= to) return
  for await (const chunk of createReadStream(path, {
    start: from,
    end: to - 1,
    highWaterMark: 1 << 20,
  })) {
    const { buffer, byteOffset, length } = chunk as Buffer
    const bytes = new Uint8Array(buffer, byteOffset, length)
    onRead(bytes.length)
    yield bytes
  }
}
