/**
 * Runs before each test file. There is only one setup file, because Vitest resolves and loads every
 * setup file again for each test file. The imported modules are loaded once per process.
 */
import { configureGlobal } from 'fast-check'
import { resetGlobalState } from './between-files.js'
import { isolateAws } from './isolate-aws.js'
import { delayOptimization } from './optimizer.js'
import { requireBuild } from './require-build.js'

requireBuild()
resetGlobalState()
isolateAws()
delayOptimization()
// Property tests are deterministic. To use another seed, run e.g. `CORACLE_SEED=2 pnpm test`.
configureGlobal({ seed: Number(process.env.CORACLE_SEED ?? 1) })
