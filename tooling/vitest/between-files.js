/** Resets global state before each test file, because files share a process (see projects.js). */
import { statSync } from 'node:fs'
import { vi } from 'vitest'
import { disableAsyncStorage } from './async-storage.js'

export function resetGlobalState() {
  vi.restoreAllMocks()
  vi.useRealTimers()
  vi.unstubAllEnvs()
  vi.unstubAllGlobals()
  disableAsyncStorage()
  // Work around nodejs/node#51142: after a stat call on a socket, Node 20 stops resolving symlinks in
  // imports. Tests hit this bug when they delete a data directory, because the directory's lock file
  // is a Unix socket. Calling stat on a regular file restores symlink resolution.
  statSync(import.meta.filename)
}
