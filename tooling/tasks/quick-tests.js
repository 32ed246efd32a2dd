/**
 * The configuration of Vitest for `pnpm test`, which runs all tests but the long ones, several at a time.
 *
 * Vitest normally starts a process for each test file, and most of our files take longer to load the
 * sources than to run their tests. So here the files of a package share a process. A file that calls
 * `vi.mock` would replace the module for the others too, and therefore still gets its own.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { basename, join } from 'node:path'
import { defaultExclude } from 'vitest/config'

const ROOT = join(import.meta.dirname, '../..')
const SEED = join(import.meta.dirname, 'seed.js')

export function quickTests() {
  const folders = ['packages', 'tooling', 'apps']
    .flatMap((parent) => readdirSync(join(ROOT, parent)).map((name) => join(ROOT, parent, name)))
    .filter((folder) => existsSync(join(folder, 'vitest.config.ts')))
  return {
    projects: folders.flatMap(projectsOf),
    // One more than there are cores, since a file spends about a third of its time waiting.
    maxWorkers: availableParallelism() + 1,
    // Every Node process would parse these certificates when it starts. The tests start hundreds of
    // processes, and none of them connects to another host.
    env: { NODE_EXTRA_CA_CERTS: '' },
  }
}

function projectsOf(folder) {
  const project = (test) => ({ extends: join(folder, 'vitest.config.ts'), root: folder, test })
  const files = readdirSync(join(folder, 'test'), { recursive: true })
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => `test/${file.replaceAll('\\', '/')}`)
  const long = files.filter((file) => file.endsWith('.long.test.ts'))
  const mocking = files.filter(
    (file) =>
      !long.includes(file) && /\bvi\.(doM|m)ock\(/.test(readFileSync(join(folder, file), 'utf8')),
  )
  const shared = project({
    isolate: false,
    exclude: [...defaultExclude, ...long, ...mocking],
    setupFiles: [SEED, join(import.meta.dirname, 'between-files.js')],
  })
  if (mocking.length === 0) return [shared]
  const name = `${basename(folder)} (mocks)`
  return [shared, project({ name, isolate: true, include: mocking, setupFiles: [SEED] })]
}
