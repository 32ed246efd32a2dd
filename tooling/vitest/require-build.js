/** Runs before each test file, and prevents it from using a missing or stale build. */
import { expect, inject } from 'vitest'
import { requiredBuilds, SERVER } from './global-setup.js'

if (!inject('isBuilt')) throw new Error('the build failed; see its output above')

// Read by `builtProgram` in tooling/processes.
const builds = requiredBuilds([expect.getState().testPath])
process.env.TEST_MAY_START_SERVER = String(builds.includes(SERVER))
