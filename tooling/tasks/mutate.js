/** Runs StrykerJS on a sample of mutants, in a temporary copy of the checkout. */
import { randomInt } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ROOT, workspacePackages } from '@coracle/tooling-vitest/workspace'
import { changedFiles, changedLines, listFiles } from './analysis/changes.js'
import {
  formatResults,
  matchesRecord,
  mutantKey,
  originalCode,
  runWithRetry,
  sampleMutants,
} from './analysis/mutants.js'
import { registerMutators } from './analysis/stryker-mutators.js'
import {
  fail,
  parseInteger,
  readOptions,
  resolveTool,
  runNode,
  temporaryDirectory,
} from './analysis/tools.js'

const USAGE = `Mutates the sources of libraries, and lists the mutants that their quick tests miss.

  pnpm mutate PATH...    a random sample from these directories or files
  pnpm mutate --changed  the lines that this branch has changed

  --sample N    number of mutants (default: 100, or all with --changed)
  --seed N      seed of the sample (default: random)
  --base REF    the branch that --changed compares with (default: main)
  --workers N   concurrent test runs (default: one per core)`

/** Strings are mostly message texts. The compiler rejects most other mutants of these kinds. */
const EXCLUDED = ['StringLiteral', 'OptionalChaining']
const EQUIVALENTS = 'tooling/tasks/analysis/equivalent-mutants.json'
/** Selects the tests for a source file, where the whole package would take too long. The first match applies. */
const SUITES = [
  {
    sources: /^packages\/raft-core\/src\/(?!group-host\/|shared-transport\/)/,
    omit: 'test/group-host',
  },
  { sources: /^packages\/etcd-api\/src\/services\/access\//, only: 'test/services/auth' },
  { sources: /^packages\// },
]

const options = readOptions(
  USAGE,
  {
    changed: { type: 'boolean' },
    base: { type: 'string', default: 'main' },
    sample: { type: 'string' },
    seed: { type: 'string', default: `${randomInt(2 ** 31)}` },
    workers: { type: 'string', default: `${availableParallelism()}` },
  },
  (values, paths) => {
    if (paths.length === 0 && !values.changed) throw new TypeError('name a path, or use --changed')
    const defaultSize = values.changed ? Infinity : 100
    return {
      paths: paths.map((path) => resolve(path)),
      base: values.base,
      changed: values.changed ? changedFiles(ROOT, values.base) : undefined,
      size: values.sample === undefined ? defaultSize : parseInteger('sample', values.sample, 1),
      seed: parseInteger('seed', values.seed, 0),
      workers: parseInteger('workers', values.workers, 1),
    }
  },
)
const candidates = await findMutants()
const sample = sampleMutants(candidates, options.size, options.seed)
console.log(`seed ${options.seed}: ${sample.length} of ${candidates.length} mutants`)

const runnable = sample.filter(({ status }) => status !== 'Ignored')
const copy = runnable.length > 0 ? copyWorkspace() : ''
for (const { folder } of workspacePackages()) {
  const mutants = runnable.filter(({ fileName }) => fileName.startsWith(`${folder}/`))
  for (const suite of SUITES)
    await runWithRetry(
      mutants.filter((mutant) => findSuite(mutant) === suite),
      (batch, limit) => runStryker(folder, suite, batch, limit),
    )
}
console.log(`\n${formatResults(sample)}\nseed: ${options.seed}`)

function findSuite({ fileName }) {
  return SUITES.find(({ sources }) => sources.test(fileName))
}

function existingFiles(...paths) {
  const files = listFiles(ROOT, '--cached', '--others', '--', ...paths)
  return files.filter((file) => existsSync(join(ROOT, file)))
}

/** Stryker fails in a package without tests, such as one that only provides test suites to others. */
function isSource(file) {
  const [, folder] = /^(packages\/[^/]+)\/src\/.*(?<!\.d)\.ts$/.exec(file) ?? []
  if (folder === undefined || file.includes('/generated/')) return false
  return existsSync(join(ROOT, folder, 'test'))
}

function findSources() {
  const { paths, changed } = options
  for (const path of paths)
    if (relative(ROOT, path).startsWith('..') || !existingFiles(path).some(isSource))
      fail(`${path} has no TypeScript file under packages/*/src, or its package has no tests`)
  return existingFiles(...paths)
    .filter((file) => isSource(file) && (changed?.includes(file) ?? true))
    .toSorted()
}

function readEquivalents() {
  const records = JSON.parse(readFileSync(join(ROOT, EQUIVALENTS), 'utf8'))
  for (const { fileName, line } of records) {
    const file = join(ROOT, fileName)
    if (!existsSync(file) || !readFileSync(file, 'utf8').includes(line))
      console.warn(`Update ${EQUIVALENTS}: ${fileName} no longer contains \`${line}\``)
  }
  return records
}

async function findMutants() {
  const { Instrumenter } = await import(resolveTool('@stryker-mutator/instrumenter'))
  await registerMutators()
  const logger = { debug() {}, info() {}, warn: console.warn, isDebugEnabled: () => false }
  const equivalents = readEquivalents()
  const found = []
  for (const name of findSources()) {
    const content = readFileSync(join(ROOT, name), 'utf8')
    const lines = options.changed ? changedLines(ROOT, options.base, name) : [[1, Infinity]]
    const { mutants } = await new Instrumenter(logger).instrument(
      [{ name, content, mutate: true }],
      { plugins: null, excludedMutations: [], ignorers: [] },
    )
    for (const mutant of mutants) {
      const line = mutant.location.start.line + 1
      if (EXCLUDED.includes(mutant.mutatorName)) continue
      if (!lines.some(([first, last]) => first <= line && line <= last)) continue
      mutant.original = originalCode(content, mutant.location)
      if (equivalents.some((record) => matchesRecord(record, content, mutant)))
        mutant.status = 'Ignored'
      found.push(mutant)
    }
  }
  return found
}

/** Stryker's own sandbox would resolve imports of workspace packages to the unmutated checkout. */
function copyWorkspace() {
  const directory = temporaryDirectory('coracle-mutate-')
  const links = workspacePackages().map(({ folder }) => `${folder}/node_modules`)
  for (const path of [...existingFiles(), ...links.filter((each) => existsSync(join(ROOT, each)))])
    cpSync(join(ROOT, path), join(directory, path), { recursive: true, verbatimSymlinks: true })
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'), 'junction')
  // Tests that are stopped midway do not delete their temporary files.
  mkdirSync(join(directory, 'tmp'))
  return directory
}

/** Runs the mutants of one package against its quick tests, and sets their results. */
async function runStryker(folder, { only, omit }, mutants, limit) {
  if (mutants.length === 0) return
  console.log(`\n${folder}: ${mutants.length} mutants, ${limit.name}`)
  const nameOf = ({ fileName }) => fileName.slice(folder.length + 1)
  const keys = {}
  for (const mutant of mutants) (keys[nameOf(mutant)] ??= []).push(mutantKey(mutant))
  const [configFile, reportFile] = [join(copy, 'stryker.json'), join(copy, 'report.json')]
  const config = {
    inPlace: true,
    disableTypeChecks: false,
    plugins: [
      resolveTool('@stryker-mutator/vitest-runner'),
      import.meta.resolve('./analysis/stryker-plugin.js'),
      import.meta.resolve('./analysis/stryker-progress.js'),
    ],
    testRunner: 'vitest',
    vitest: {
      configFile: join(copy, 'tooling/tasks/analysis/stryker-vitest.config.js'),
      related: false,
    },
    mutate: mutants.map((mutant) => {
      const { start, end } = mutant.location
      return `${nameOf(mutant)}:${start.line + 1}:${start.column}-${end.line + 1}:${end.column}`
    }),
    checkers: ['sample'],
    sample: keys,
    concurrency: options.workers,
    timeoutFactor: limit.factor,
    // Longer than the limit of one test, because Stryker restarts Vitest after its own timeout.
    timeoutMS: 2 * limit.extraMs,
    dryRunTimeoutMinutes: 15,
    logLevel: 'warn',
    warnings: { slow: false },
    allowConsoleColors: false,
    reporters: ['json', 'progress-append-only', 'early-progress'],
    jsonReporter: { fileName: reportFile },
  }
  writeFileSync(configFile, JSON.stringify(config))
  const stryker = new URL('bin/stryker.js', resolveTool('@stryker-mutator/core/package.json'))
  const isOk = await runNode([fileURLToPath(stryker), 'run', configFile], {
    cwd: join(copy, folder),
    env: {
      ...process.env,
      TMPDIR: join(copy, 'tmp'),
      CORACLE_TESTS: JSON.stringify({ only, omit }),
      CORACLE_TIME_LIMIT: JSON.stringify(limit),
    },
  })
  if (!isOk) fail(`Stryker failed in ${folder}; see its output above`)
  const { files } = JSON.parse(readFileSync(reportFile, 'utf8'))
  for (const mutant of mutants) {
    // Lines and columns start at 1 in the report.
    const isSame = (result) => mutantKey(result, 1) === mutantKey(mutant)
    const { status, statusReason } = files[nameOf(mutant)].mutants.find(isSame)
    Object.assign(mutant, { status, statusReason })
  }
}
