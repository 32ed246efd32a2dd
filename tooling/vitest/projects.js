/**
 * Defines one Vitest project per package with a `test` directory, named after the package
 * directory.
 *
 * A package's test files share a process, because module loading takes longer than most tests.
 * Files that call `vi.mock` run in isolation so that their mocks do not leak.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join, sep } from 'node:path'
import { ROOT, workspacePackages } from './workspace.js'

/** Resolve packages to their sources so that stack traces point to the original code. */
const conditions = ['@coracle/source']

/** @param {string} mode `quick` or `long` selects that tier. Any other value selects both. */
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

/** Returns the package that contains the working directory, or all packages if there is none. */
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
      // Cache transformed modules between runs by content hash. This is disabled for the root
      // project, where a lockfile change makes Vitest delete the cache while global setup is
      // writing to it.
      experimental: { fsModuleCache: true },
      // These timeouts only catch hangs. They are generous because test duration depends on the
      // machine.
      testTimeout: 180_000,
      hookTimeout: 180_000,
      expect: { poll: { timeout: 50_000 } },
      // Avoid parsing extra CA certificates in hundreds of child processes. Only package downloads
      // need them.
      env: { NODE_EXTRA_CA_CERTS: '', REGISTRY_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS ?? '' },
      ...test,
    },
  }
}

/**
 * Adds a companion project that `--project NAME` also selects. Needed because Vitest configures
 * isolation per project.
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
