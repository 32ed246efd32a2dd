import { mkdtempSync, rmSync } from 'node:fs'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Gives this process a temporary directory of its own, which is removed at its exit. Otherwise a run that is
 * interrupted would leave gigabytes behind.
 */
export function useScratchDirectory(): void {
  const directory = mkdtempSync(join(tmpdir(), 'coracle-'))
  process.env[process.platform === 'win32' ? 'TEMP' : 'TMPDIR'] = directory
  // Processes that are just ending may still create files.
  process.once('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }))
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => process.exit(128 + constants.signals[signal]))
}
