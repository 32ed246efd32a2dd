/**
 * `pnpm packaging [--all]`: packs every public package and checks the archives: the manifest matches the files
 * (publint), the types resolve (attw), the API matches its report, the changelog has the version, and the
 * packages can be installed and run. With `--all`, by every package manager.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { atHome, SERVER_WAYS, tryLibraries, tryServer } from './installations.js'
import { packAll, unpacked } from './pack.js'
import { tryRecipes } from './recipes.js'
import { bin, run } from './steps.js'

const { values } = parseArgs({ options: { all: { type: 'boolean', default: false } } })
const publint = bin('publint', 'src/cli.js')
const attw = bin('@arethetypeswrong/cli', 'dist/index.js')

const destination = mkdtempSync(join(tmpdir(), 'coracle-packaging-'))
try {
  const { server, libraries } = packAll(destination)
  for (const archive of [server, ...libraries]) {
    await mustSucceed([publint, 'run', archive, '--strict'])
    unpacked(archive, mustHaveChangelog)
  }
  for (const archive of libraries) await mustSucceed([attw, archive, '--profile', 'esm-only'])
  await mustSucceed(['tooling/tasks/api.js'])
  await atHome(async (home) => {
    await mustInstall('npm install LIBRARIES', () => tryLibraries(libraries, home))
    await mustInstall('the recipes for Vitest and Jest', () => tryRecipes(libraries, home))
    const packed = { archive: server, clone: process.cwd() }
    for (const way of SERVER_WAYS.filter(({ isRare = false }) => values.all || !isRare))
      await mustInstall(way.name, () => tryServer(way, home, packed))
  })
} finally {
  rmSync(destination, { recursive: true })
}

/** A failure prints the command's output, and the remaining checks still run. */
async function mustSucceed(args) {
  const { ok, output } = await run(process.execPath, args, 'pipe')
  if (ok) return
  process.stderr.write(output)
  process.exitCode = 1
}

/** A package has the version 0.0.0 until its first release. */
function mustHaveChangelog(folder) {
  const { name, version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const file = join(folder, 'CHANGELOG.md')
  const changelog = existsSync(file) ? readFileSync(file, 'utf8') : ''
  if (version === '0.0.0' || changelog.includes(`\n## ${version}\n`)) return
  console.error(`${name}: the archive has no CHANGELOG.md with a section for ${version}`)
  process.exitCode = 1
}

async function mustInstall(name, install) {
  const begin = performance.now()
  try {
    await install()
    console.log(`${name}: works (${Math.round((performance.now() - begin) / 1_000)} s)`)
  } catch (error) {
    console.error(`${name}: ${error.message}`)
    process.exitCode = 1
  }
}
