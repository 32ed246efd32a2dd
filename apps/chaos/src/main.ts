#!/usr/bin/env node
/** `pnpm chaos [TEST] [OPTIONS]` runs the named test, or injects random faults. */

/** Each module parses the command line, and runs when it is imported. */
const TESTS = new Map<string | undefined, () => Promise<unknown>>([
  ['backup', () => import('./archive/main.ts')],
  ['deploy', () => import('./deploy/main.ts')],
  ['move', () => import('./move/main.ts')],
  ['restart', () => import('./restart/main.ts')],
  ['soak', () => import('./soak/main.ts')],
])

const test = TESTS.get(process.argv[2])
if (test === undefined) await import('./random-faults.ts')
else {
  process.argv.splice(2, 1)
  await test()
}
