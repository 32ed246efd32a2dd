import { systemEnvironment } from '../platform/environment.ts'
import { sleep } from '../platform/waiting.ts'

/** A directory is not empty as long as another program has one of its deleted files open. */
const BUSY_CODES: readonly unknown[] = ['EPERM', 'EACCES', 'EBUSY', 'ENOTEMPTY']
const RETRY_MS = 50
const TIMEOUT_MS = 10_000

/**
 * Runs a rename or a deletion. Windows rejects both while another program, such as a virus scanner, has the
 * file open, so they are retried there for ten seconds. Rejects with the last error.
 */
export async function retryWhileBusy(change: () => Promise<void>): Promise<void> {
  for (let waitedMs = 0; ; waitedMs += RETRY_MS) {
    try {
      return await change()
    } catch (error) {
      if (waitedMs >= TIMEOUT_MS || !isBusy(error)) throw error
      await sleep(systemEnvironment(), RETRY_MS)
    }
  }
}

function isBusy(error: unknown): boolean {
  return process.platform === 'win32' && BUSY_CODES.includes((error as { code?: unknown }).code)
}
