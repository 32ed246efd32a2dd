/** Runs the built simulations with V8's coverage, and lists the code that they never reach. */
import { execFileSync, execSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, ROOT } from '@coracle/tooling-vitest/workspace'
import { parseAstAsync } from 'vitest/node'
import { findUnreached } from './analysis/branches.js'
import {
  fail,
  parseInteger,
  readOptions,
  resolveTool,
  runNode,
  temporaryDirectory,
} from './analysis/tools.js'
import { CORE_PACKAGES } from './libraries.js'

const USAGE = `Lists the branches and functions of the core packages that no simulation reaches.

  pnpm exec node tooling/tasks/unreached.js [MACHINE...]   default: all machines of pnpm sim

  --seeds N    seeds per machine (default: 20)
  --from N     first seed (default: 1)
  --no-build   use the existing build`

const CORE = CORE_PACKAGES.map((name) => `packages/${name}`)
const SIM = join(ROOT, 'apps/sim/dist/main.js')

const options = readOptions(
  USAGE,
  {
    seeds: { type: 'string', default: '20' },
    from: { type: 'string', default: '1' },
    'no-build': { type: 'boolean' },
  },
  (values, machines) => ({
    seeds: parseInteger('seeds', values.seeds, 1),
    from: parseInteger('from', values.from, 0),
    isBuilt: values['no-build'],
    machines,
  }),
)
execSync('pnpm --dir tooling/analysis install --silent', { cwd: ROOT, stdio: 'inherit' })
if (!options.isBuilt && !build(['apps/sim', ...CORE])) fail('the build failed')

const directory = temporaryDirectory('coracle-unreached-')
for (const machine of options.machines.length > 0 ? options.machines : allMachines()) {
  const args = ['--machine', machine, '--seeds', `${options.seeds}`, '--from', `${options.from}`]
  // No simulation uses storage-memory by default.
  if (machine === 'simple') args.push('--storage', 'memory')
  console.log(`pnpm sim ${args.join(' ')}`)
  const env = { ...process.env, NODE_V8_COVERAGE: directory }
  if (!(await runNode([SIM, '--keep-going', ...args], { env }))) process.exitCode = 1
}
const coverage = await readCoverage()
const totals = CORE.map(printUnreached)
console.log(`\n${totals.join('\n')}`)

function allMachines() {
  const usage = execFileSync(process.execPath, [SIM, '--help'], { encoding: 'utf8' })
  return ['kv', ...usage.match(/(?<=--machine )\w+/g)]
}

function readJson(file) {
  return JSON.parse(readFileSync(file, 'utf8'))
}

function nameOf(path) {
  return relative(ROOT, path).replaceAll(sep, '/')
}

/** Returns the coverage of each source file, once for every loaded bundle that contains it. */
async function readCoverage() {
  const { mergeProcessCovs } = (await import(resolveTool('@bcoe/v8-coverage'))).default
  const { convert } = await import(resolveTool('ast-v8-to-istanbul'))
  const isBundle = ({ url }) =>
    url.startsWith('file:') &&
    [...CORE, 'apps/sim'].some((folder) => nameOf(fileURLToPath(url)).startsWith(`${folder}/dist/`))
  const threads = readdirSync(directory).map((file) => ({
    result: readJson(join(directory, file)).result.filter(isBundle),
  }))
  const files = {}
  for (const script of mergeProcessCovs(threads).result) {
    const path = fileURLToPath(script.url)
    const code = readFileSync(path, 'utf8')
    const sourceMap = readJson(`${path}.map`)
    const data = await convert({ code, ast: parseAstAsync(code), sourceMap, coverage: script })
    for (const [file, copy] of Object.entries(data)) (files[nameOf(file)] ??= []).push(copy)
  }
  return files
}

/** Lists the source files that contain code, except for the conformance suites. */
function sourcesOf(folder) {
  const dist = join(ROOT, folder, 'dist')
  const sources = readdirSync(dist, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.js.map'))
    .map((file) => join(dist, file))
    .flatMap((map) => readJson(map).sources.map((file) => nameOf(resolve(dirname(map), file))))
  return [...new Set(sources)]
    .filter((file) => file.startsWith(`${folder}/src/`) && !file.includes('/conformance/'))
    .toSorted((a, b) => a.localeCompare(b))
}

/** Prints the gaps of a package, and returns its summary. */
function printUnreached(folder) {
  const sum = { reached: 0, total: 0 }
  const gaps = sourcesOf(folder).flatMap((file) => {
    if (!(file in coverage)) return [`${file} never loaded`]
    const { reached, total, unreached } = findUnreached(coverage[file])
    const lines = readFileSync(join(ROOT, file), 'utf8').split('\n')
    sum.reached += reached
    sum.total += total
    return unreached.map(
      ({ kind, line, column }) =>
        `${file}:${line}:${column + 1} ${kind}: ${lines[line - 1].trim()}`,
    )
  })
  if (sum.reached === 0) return `${folder}: no code was reached`
  for (const gap of gaps) console.log(gap)
  return `${folder}: reached ${sum.reached} of ${sum.total} branches and functions in loaded files`
}
