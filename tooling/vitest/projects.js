/**
 * The projects of Vitest: one for each package that has a folder `test`, named after its own folder.
 *
 * Vitest normally starts a process for each test file, and most of our files take longer to load the
 * sources than to run their tests. So the files of a package share a process. One that calls `vi.mock`
 * still gets its own, since it would replace the module for the others too.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join, sep } from 'node:path'
import { ROOT, workspacePackages } from './workspace.js'

/** Packages resolve to their sources, so that a stack trace points at the code that was written. */
const conditions = ['@coracle/source']

/** @param {string} mode `quick` or `long` for the tests of that tier; any other for both */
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
    // With the same root, projects share the cache of compiled sources, and compile each only once.
    root: ROOT,
    resolve: { conditions },
    ssr: { resolve: { conditions, externalConditions: conditions } },
    test: {
      setupFiles: ['require-build.js', 'seed.js', 'between-files.js', 'isolate-aws.js'].map(
        (file) => join(import.meta.dirname, file),
      ),
      // Compiled sources are kept between runs, by the hash of their content. Not so at the root: when
      // the lockfile has changed, Vitest removes the cache while the global setup still writes to it.
      experimental: { fsModuleCache: true },
      // How long properties and processes take is the machine's business. These limits end a hang.
      testTimeout: 180_000,
      hookTimeout: 180_000,
      expect: { poll: { timeout: 50_000 } },
      // Every Node process would parse these certificates when it starts. The tests start hundreds of
      // processes, and only those that download packages need them.
      env: { NODE_EXTRA_CA_CERTS: '', REGISTRY_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS ?? '' },
      ...test,
    },
  }
}

/** Isolation is a setting of a whole project. With this plugin, `--project NAME` selects both. */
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
