/** Resets global state before each test file, because files share a process (see projects.js). */
import { statSync } from 'node:fs'
import { vi } from 'vitest'

vi.restoreAllMocks()
vi.useRealTimers()
vi.unstubAllEnvs()
vi.unstubAllGlobals()
// Work around nodejs/node#51142: Node 20 stops resolving symlinks in imports after a stat call on a
// socket, causing duplicate or missing modules. Deleting a data directory triggers this, because
// its lock is a socket. Calling stat on a regular file resets the state.
statSync(import.meta.filename)
