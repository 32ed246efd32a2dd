/**
 * Runs before each test file, and undoes the global changes that the previous file in its process may
 * have left behind (see projects.js).
 */
import { statSync } from 'node:fs'
import { vi } from 'vitest'

vi.restoreAllMocks()
vi.useRealTimers()
vi.unstubAllEnvs()
vi.unstubAllGlobals()
// Node 20 stops resolving symbolic links in imports while the last file that it has examined is a socket
// (nodejs/node#51142). That happens when a test removes a data directory, whose lock is a socket. Node would
// then load some modules twice and not find others. Examining an ordinary file ends that state.
statSync(import.meta.filename)
