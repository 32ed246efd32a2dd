/** Reads a backup file, with progress reporting and etcd-compatible error messages. */
import { open } from 'node:fs/promises'
import type { BoltSource } from '@coracle/bolt-file'
import { openBackupFile } from '@coracle/embedded/internal'
import { OperatorError } from '../../base/operator-error.ts'
import type { ProgressBar } from '../../base/terminal/status-line.ts'
import type { SnapshotSource } from './content.ts'

/** The file has no checksum, as with a database that was copied from a data directory. */
export class MissingHashError extends OperatorError {}

export async function openFile(path: string, bar: ProgressBar): Promise<SnapshotSource> {
  const handle = await open(path)
  try {
    const { size: sizeBytes } = await handle.stat()
    let count = (_bytes: number): void => {}
    const source: BoltSource = {
      async read(...range) {
        const result = await handle.read(...range)
        count(result.bytesRead)
        return result
      },
    }
    const file = await openBackupFile({ source, sizeBytes })
    return {
      damage: [],
      lacksDigest: file.digest === 'lacking',
      async checkDigest() {
        if (file.digest !== 'present')
          throw new MissingHashError('snapshot missing hash but --skip-hash-check=false')
        count = bar.begin('verifying', sizeBytes)
        await file.checkDigest().catch((cause: Error) => {
          throw new OperatorError(cause.message, { cause })
        })
      },
      async status() {
        // The file is read twice: once for its structure and once for its contents.
        count = bar.begin('reading', 2 * sizeBytes)
        const { totalKeys, sizeBytes: totalSize, ...rest } = await file.status()
        return { ...rest, totalKey: totalKeys, totalSize }
      },
      contents() {
        count = bar.begin('restoring', sizeBytes)
        return file.contents()
      },
      [Symbol.asyncDispose]: () => handle.close(),
    }
  } catch (error) {
    await handle.close()
    throw error
  }
}
