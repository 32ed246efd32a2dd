/** Undoes what the last file of tests in this process has left. */
import { vi } from 'vitest'

vi.restoreAllMocks()
vi.useRealTimers()
vi.unstubAllEnvs()
vi.unstubAllGlobals()
