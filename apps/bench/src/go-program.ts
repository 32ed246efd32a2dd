import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

/** A compiled program. Disposing it removes the file. */
export interface GoProgram extends AsyncDisposable {
  readonly path: string
}

/** Compiles the Go module in the given subdirectory of apps/bench. */
export async function buildGoProgram(folder: string): Promise<GoProgram> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-bench-'))
  const path = join(directory, folder)
  const dispose = (): Promise<void> => rm(directory, { recursive: true })
  try {
    const cwd = fileURLToPath(new URL(`../${folder}`, import.meta.url))
    await promisify(execFile)('go', ['build', '-o', path, '.'], { cwd })
    return { path, [Symbol.asyncDispose]: dispose }
  } catch (cause) {
    await dispose()
    throw new Error(`${folder} cannot be built: is Go installed?`, { cause })
  }
}
