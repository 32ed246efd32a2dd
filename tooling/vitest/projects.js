/**
 * Defines the Vitest projects. Normally each package that has tests is a project, named after its
 * package directory. The quick tests of the entire workspace form a single project.
 *
 * A project's test files share processes to avoid reloading modules for every file, except those
 * that match `NEEDS_OWN_PROCESS`.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'
import { ROOT, workspacePackages } from './workspace.js'

/** Resolve packages to their sources so that stack traces point to the original code. */
const conditions = ['@coracle/source']
const NEEDS_OWN_PROCESS = [
  // Module mocks would leak into later files.
  /\bvi\.(mock|doMock)\(/,
  // Fake timers would capture the timers of any background work left by an earlier file.
  /\bvi\.useFakeTimers\((?!\{ toFake: \['Date'\])/,
  // Some warnings are emitted only once per process, and others could come from an earlier file.
  /'emitWarning'|\.on\('warning'/,
  // The shared TLS tests of the transports expect such a warning.
  /\btestTls\(/,
]
/**
 * Trades memory for less garbage collection. The collector's helper threads only add work, because
 * other test processes occupy the remaining cores.
 */
const V8_FLAGS = [
  '--single-threaded-gc',
  '--no-flush-bytecode',
  '--min-semi-space-size=16',
  '--initial-old-space-size=256',
]

/** Filters out the tests that have the tag of `LONG` in long.ts. */
export const WITHOUT_LONG = '!long'

/**
 * @param {string} mode `quick` omits `*.long.test.ts` files and tests with the tag `long`. `long`
 * selects the files that contain long tests, and runs all of their tests. Any other value selects
 * all tests.
 */
export function testProjects(mode) {
  const tagsFilter = mode === 'quick' ? [WITHOUT_LONG] : undefined
  return selectSuites(mode).map(({ dir, name, tests, files }) => {
    const inTier = (file) =>
      mode === 'quick' ? !isLong(file) : mode !== 'long' || hasLongTests(join(dir, file))
    const apart = files.filter((file) => inTier(file) && needsOwnProcess(join(dir, file)))
    const exclude = [...files.filter((file) => !inTier(file)), ...apart]
    const include = tests.map((directory) => `${directory}/**/*.test.ts`)
    const isolated = project({ dir, name: `${name} (isolated)`, include: apart, tagsFilter })
    const shared = project({ dir, name, isolate: false, include, exclude, tagsFilter })
    const plugins = [exportsInCacheKey(), ...(apart.length === 0 ? [] : [alongWith(isolated)])]
    return { ...shared, plugins }
  })
}

/**
 * Returns a suite for the current package when run inside a package directory, or otherwise suites
 * that cover all packages.
 */
function selectSuites(mode) {
  const folders = workspacePackages().map(({ folder }) => folder)
  const current = folders.find((folder) =>
    (process.cwd() + sep).startsWith(join(ROOT, folder, sep)),
  )
  if (current) return [packageSuite(current)]
  // Vitest starts new processes for each project. Loading and optimizing the lower layers again for
  // every package would take longer than most quick tests.
  if (mode === 'quick' && !process.argv.some((argument) => argument.startsWith('--project')))
    return [
      suite(
        'quick',
        ROOT,
        folders.map((folder) => `${folder}/test`),
      ),
    ]
  return folders.map(packageSuite).filter(({ files }) => files.length > 0)
}

function packageSuite(folder) {
  const name = folder.startsWith('tooling/') ? `tooling-${basename(folder)}` : basename(folder)
  return suite(name, join(ROOT, folder), ['test'])
}

/** `tests` lists the test directories, relative to `dir`. */
function suite(name, dir, tests) {
  return { name, dir, tests, files: tests.flatMap((directory) => listTestFiles(dir, directory)) }
}

function listTestFiles(dir, directory) {
  if (!existsSync(join(dir, directory))) return []
  return readdirSync(join(dir, directory), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => `${directory}/${file.replaceAll('\\', '/')}`)
}

export function isLong(file) {
  return file.endsWith('.long.test.ts')
}

/** Whether the quick tests omit all or part of this test file, or run it at a smaller size. */
export function hasLongTests(path) {
  return isLong(path) || usesLongTag(readFileSync(path, 'utf8'))
}

/** Whether the source imports long.ts, or sets the tag directly. */
export function usesLongTag(source) {
  return /tooling-vitest\/long'$|\btags: \[?'long'/m.test(source)
}

/** Also checks the helpers that the file imports from its own directory. */
function needsOwnProcess(path) {
  const source = readFileSync(path, 'utf8')
  const helpers = [...source.matchAll(/ from '(\.\/[^']+\.ts)'$/gm)]
    .map(([, name]) => join(dirname(path), name))
    .filter((helper) => existsSync(helper))
  return [source, ...helpers.map((helper) => readFileSync(helper, 'utf8'))].some((text) =>
    NEEDS_OWN_PROCESS.some((pattern) => pattern.test(text)),
  )
}

function project(test) {
  return {
    // A common root lets projects share the transform cache.
    root: ROOT,
    resolve: { conditions },
    ssr: { resolve: { conditions, externalConditions: conditions } },
    test: {
      setupFiles: [join(import.meta.dirname, 'setup.js')],
      execArgv: V8_FLAGS,
      tags: [{ name: 'long', description: 'Omitted from the quick tests.' }],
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

/** A cached module contains the resolved paths of its imports, which change with a package's exports. */
function exportsInCacheKey() {
  return {
    name: 'exports-in-cache-key',
    configureVitest(context) {
      // The keys of all projects are combined.
      if (context.project !== context.vitest.projects[0]) return
      const key = JSON.stringify(workspacePackages().map(({ manifest }) => manifest.exports))
      context.experimental_defineCacheKeyGenerator(() => key)
    },
  }
}
