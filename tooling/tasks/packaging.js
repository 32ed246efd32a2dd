/**
 * `pnpm packaging [--all] [WORD...]` packs and lints every public package, checks the API reports
 * and runs installation tests. The installation tests run the documented commands in a temporary
 * home directory.
 *
 * Slow tests (`isRare`) are skipped by default. Pass `--all` to include them, or select checks by
 * name, e.g. `pnpm packaging Yarn Jest`.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { publicPackages } from './libraries.js'
import { archiveName, compress } from './packing/archive.js'
import { lintPackage } from './packing/lint.js'
import { withPacker } from './packing/pack.js'
import { withHome } from './trials/home.js'
import { LIBRARY_TRIALS } from './trials/libraries.js'
import { SERVER_TRIALS } from './trials/server.js'
import { STACK_TRIALS } from './trials/stacks.js'

const { values, positionals: words } = parseArgs({
  options: { all: { type: 'boolean', default: false } },
  allowPositionals: true,
})
const packages = publicPackages()
const checks = [
  { name: 'publint, Are The Types Wrong and the changelogs', run: lintAll },
  { name: 'the API reports', run: checkApi },
  ...LIBRARY_TRIALS,
  ...STACK_TRIALS,
  ...SERVER_TRIALS,
].filter(({ name, isRare }) =>
  words.length > 0 ? words.some((word) => name.includes(word)) : values.all || !isRare,
)
if (checks.length === 0) throw new RangeError(`no check has ${words.join(' or ')} in its name`)

await withHome((home) =>
  withPacker(packages, async (packer) => {
    const archives = new Map(await Promise.all([...packages.keys()].map(archiveOne)))
    for (const check of checks) await report(check, { home, packer, archives })

    async function archiveOne(name) {
      const content = await packer.published(name)
      const archive = join(home.folder, archiveName(content))
      await compress(content, archive)
      return [name, archive]
    }
  }),
)

/** Runs a check. On failure, prints the error and sets the exit code without aborting the run. */
async function report(check, context) {
  const begin = performance.now()
  try {
    await check.run(context)
    console.log(`${check.name}: ok (${Math.round((performance.now() - begin) / 1_000)} s)`)
  } catch (error) {
    console.error(`${check.name}: FAILED\n${error.message}`)
    process.exitCode = 1
  }
}

async function lintAll({ packer }) {
  const problems = []
  const lint = async (title, content) => {
    for (const problem of await lintPackage(content)) problems.push(`${title}: ${problem}`)
  }
  for (const name of packages.keys()) {
    const published = await packer.published(name)
    await lint(name, published)
    const standalone = values.all ? await packer.standalone(name) : published
    if (standalone !== published) await lint(`${name}, standalone`, standalone)
  }
  if (problems.length > 0) throw new Error(problems.join('\n'))
}

function checkApi() {
  const { status, output } = spawnSync(process.execPath, ['tooling/tasks/api.js'])
  if (status !== 0) throw new Error(output.join(''))
}
