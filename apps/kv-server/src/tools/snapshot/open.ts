/** Opens the input of `snapshot status` and `snapshot restore`. */
import { stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { encodeSnapshot } from '@coracle/kv-state-machine/internal'
import { OperatorError } from '../../base/operator-error.ts'
import { progressBar } from '../../base/terminal/status-line.ts'
import type { SnapshotSource } from './content.ts'
import { openDirectory } from './directory.ts'
import { openFile } from './file.ts'
import { scratchIn } from './scratch.ts'
import { unpack } from './unpack.ts'

/** An open snapshot. Methods reject with an {@link OperatorError} on corruption. */
export interface SnapshotFile extends SnapshotSource {
  /** Encodes the contents as a state machine snapshot. */
  readonly encode: typeof encodeSnapshot
}

/**
 * Opens a snapshot file or data directory, passes it to `use`, and then closes it. Shows progress
 * on a terminal.
 */
export async function withSnapshot<Result>(
  path: string,
  use: (file: SnapshotFile) => Promise<Result>,
  { temporaryDir = tmpdir() }: { readonly temporaryDir?: string } = {},
): Promise<Result> {
  const failure = (problem: string) => (cause: unknown) => {
    const reason = cause instanceof Error ? cause.message : String(cause)
    throw new OperatorError(`snapshot ${path} ${problem}: ${reason}`, { cause })
  }
  const corrupted = failure('is corrupted')
  using scratch = scratchIn(temporaryDir)
  using bar = progressBar(process.stderr)
  const open = async (): Promise<SnapshotSource> =>
    (await stat(path)).isDirectory()
      ? openDirectory(path, scratch)
      : openFile(await unpack(path, scratch), bar)
  await using source = await open().catch(failure('cannot be read'))
  return await use({
    ...source,
    status: () => source.status().catch(corrupted),
    contents: () => source.contents().catch(corrupted),
    async *encode(...args) {
      try {
        yield* encodeSnapshot(...args)
      } catch (error) {
        corrupted(error)
      }
    },
  })
}
