/** A snapshot file, as `etcdctl snapshot save` writes it, or the database of a stopped etcd. */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { type BoltSource, isBoltFile } from '@coracle/bolt-file'
import { SNAPSHOT_BLOCK_BYTES, SNAPSHOT_DIGEST_BYTES } from '@coracle/etcd-api'
import { OperatorError } from '../../base/operator-error.ts'
import type { ProgressBar } from '../../base/terminal/status-line.ts'
import type { SnapshotContent, SnapshotSource } from './content.ts'
import { coracleSnapshot } from './coracle-format.ts'
import { etcdSnapshot } from './etcd-format.ts'

export async function openFile(path: string, bar: ProgressBar): Promise<SnapshotSource> {
  const handle = await open(path)
  try {
    const { size: sizeBytes } = await handle.stat()
    let count = (_bytes: number): void => {}
    const file = { path, handle, sizeBytes, onRead: (bytes: number) => count(bytes) }
    const content = await readContent(file)
    return {
      damage: [],
      lacksDigest: sizeBytes % SNAPSHOT_BLOCK_BYTES === 0,
      checkDigest() {
        count = bar.begin('verifying', sizeBytes)
        return checkDigest(file)
      },
      status() {
        // The structure is checked first, then the content is read.
        count = bar.begin('reading', 2 * sizeBytes)
        return content.status()
      },
      contents() {
        count = bar.begin('restoring', sizeBytes)
        return content.contents()
      },
      [Symbol.asyncDispose]: () => handle.close(),
    }
  } catch (error) {
    await handle.close()
    throw error
  }
}

interface OpenFile {
  readonly path: string
  readonly handle: FileHandle
  readonly sizeBytes: number
  readonly onRead: (bytes: number) => void
}

async function readContent(file: OpenFile): Promise<SnapshotContent> {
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
    : coracleSnapshot(start, { sizeBytes, read: (from, to) => readBytes(file, from, to) })
}

/** As in etcd, the size of the file tells. */
function hasDigest(sizeBytes: number): boolean {
  return sizeBytes % SNAPSHOT_BLOCK_BYTES === SNAPSHOT_DIGEST_BYTES
}

async function checkDigest(file: OpenFile): Promise<void> {
  const { sizeBytes } = file
  if (!hasDigest(sizeBytes))
    throw new OperatorError('snapshot missing hash but --skip-hash-check=false')
  const end = sizeBytes - SNAPSHOT_DIGEST_BYTES
  const hash = createHash('sha256')
  for await (const chunk of readBytes(file, 0, end)) hash.update(chunk)
  const found = hash.digest('hex')
  let wanted = ''
  for await (const chunk of readBytes(file, end, sizeBytes))
    wanted += Buffer.from(chunk).toString('hex')
  if (found !== wanted) throw new OperatorError(`expected sha256 [${wanted}], got [${found}]`)
}

async function* readBytes(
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
