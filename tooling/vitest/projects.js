/**
 * Defines a Vitest project for each package that has tests. Each project is named after its package
 * directory.
 *
 * A package's test files share a process to avoid reloading modules for every file. Files that call
 * `vi.mock` run in isolation so that their mocks do not leak.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join, sep } from 'node:path'
import { ROOT, workspacePackages } from './workspace.js'

/** Resolve packages to their sources so that stack traces point to the original code. */
const conditions = ['@coracle/source']

/**
 * @param {string} mode `long` selects only `*.long.test.ts` files, and `quick` excludes them. Any
 * other value selects all tests.
 */
export function testProjects(mode) {
  return selectedPackages().map(({ dir, name, files }) => {
    const inTier = (file) => mode !== (isLong(file) ? 'quick' : 'long')
    const apart = files.filter((file) => inTier(file) && isMocking(join(dir, file)))
    const exclude = [...files.filter((file) => !inTier(file)), ...apart]
    const isolated = project({ dir, name: `${name} (isolated)`, include: apart })
    return {
      ...project({ dir, name, isolate: false, include: ['test/**/*.test.ts'], exclude }),
      plugins: apart.length === 0 ? [] : [alongWith(isolated)],
    }
  })
}

/**
 * Returns the packages to test: the current package when run inside a package directory, or
 * otherwise all packages.
 */
function selectedPackages() {
  const all = workspacePackages().map(({ folder }) => {
    const dir = join(ROOT, folder)
    const name = folder.startsWith('tooling/') ? `tooling-${basename(folder)}` : basename(folder)
    return { dir, name, files: listTestFiles(join(dir, 'test')) }
  })
  const current = all.find(({ dir }) => (process.cwd() + sep).startsWith(dir + sep))
  return current ? [current] : all.filter(({ files }) => files.length > 0)
}

function listTestFiles(directory) {
  if (!existsSync(directory)) return []
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => `test/${file.replaceAll('\\', '/')}`)
}

export function isLong(file) {
  return file.endsWith('.long.test.ts')
}

function isMocking(path) {
  return /\bvi\.(doM|m)ock\(/.test(readFileSync(path, 'utf8'))
}

function project(test) {
  return {
    // A common root lets projects share the transform cache.
    root: ROOT,
    resolve: { conditions },
    ssr: { resolve: { conditions, externalConditions: conditions } },
    test: {
      setupFiles: ['require-build.js', 'seed.js', 'between-files.js', 'isolate-aws.js'].map(
        (file) => join(import.meta.dirname, file),
      ),
      // Cache transformed modules between runs. Do not enable this option for the root project:
      // after a lockfile change, Vitest would delete the cache while global setup is still writing
      // to it.
      experimental: { fsModuleCache: true },
      // These timeouts only catch hangs. They are generous because test duration depends on the
      // machine.
      testTimeout: 180_000,
      hookTimeout: 180_000,
      expect: { poll: { timeout: 50_000 } },
      // Clear NODE_EXTRA_CA_CERTS, because parsing the certificates slows down every child process.
      // Tests that download packages restore the value from REGISTRY_CA_CERTS.
      env: { NODE_EXTRA_CA_CERTS: '', REGISTRY_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS ?? '' },
      ...test,
    },
  }
}

/**
 * Returns a plugin that runs the `other` project whenever the current project is selected. Isolated
 * test files need a separate project, because Vitest configures isolation per project.
 */
function alongWith(other) {
  return {
    name: 'along-with',
    api: { vitest: { experimental: { ignoreFsModuleCache: true } } },
    async configureVitest({ vitest, injectTestProjects }) {
      if (vitest.config.project.length > 0) vitest.config.project.push(other.test.name)
      await injectTestProjects(other)
    },
  }
}
