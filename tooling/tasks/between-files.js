/** Undoes what the last file of tests in this process has left. */
import { statSync } from 'node:fs'
import { vi } from 'vitest'

vi.restoreAllMocks()
vi.useRealTimers()
vi.unstubAllEnvs()
vi.unstubAllGlobals()
// Until it looks at another file than a socket, as in a removed data directory, Node 20 follows no links to
// modules: it would load some twice, and miss others (nodejs/node#51142).
statSync(import.meta.filename)
