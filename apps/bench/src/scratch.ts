import { mkdtempSync, rmSync } from 'node:fs'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Creates a private temporary directory that is removed on exit, so that interrupted runs do not
 * leave gigabytes of data behind.
 */
export function useScratchDirectory(): void {
  const directory = mkdtempSync(join(tmpdir(), 'coracle-'))
  process.env[process.platform === 'win32' ? 'TEMP' : 'TMPDIR'] = directory
  // Retry, because child processes may still create files while shutting down.
  process.once('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }))
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => process.exit(128 + constants.signals[signal]))
}
