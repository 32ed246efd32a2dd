/** Prevents tests from using a missing or stale build. Runs before each test file. */
import { expect, inject } from 'vitest'
import { requiredBuilds, SERVER } from './global-setup.js'

export function requireBuild() {
  if (!inject('isBuilt')) throw new Error('the build failed; see its output above')

  // Record whether the server was rebuilt for this test file. If it was not, `builtProgram` in
  // tooling/processes throws.
  const builds = requiredBuilds([expect.getState().testPath])
  process.env.TEST_MAY_START_SERVER = String(builds.includes(SERVER))
}
