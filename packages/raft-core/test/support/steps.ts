import type { Steps } from '@coracle/tooling-vitest/fail-each-step'
import type { Storage } from '../../src/contracts/storage.ts'

/** Makes a step of each call of a storage. */
export function withSteps<Target extends Storage>(steps: Steps, storage: Target): Target {
  return steps.intercept(storage, [
    'load',
    'append',
    'entries',
    'compact',
    'writeSnapshot',
    'readSnapshot',
  ])
}
