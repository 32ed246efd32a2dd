/** Follows the recipes for test runners in the README of etcd-api, in an empty project. */
import { exec, execFile } from 'node:child_process'
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'

const RUNNERS = ['vitest@4', 'jest@30']
/** A block of code whose first line names its file and the command that runs it. */
const RECIPE = /(?<=```js\n)\/\/ (\S+\.test\.js): (.+)\n[^]*?(?=```)/g
const TIMEOUT_MS = 120_000
/** The runners bring hundreds of packages, and a mirror may have a new one before what it depends on. */
const MIN_AGE_MS = 14 * 24 * 60 * 60 * 1_000

export async function tryRecipes(archives, { home, env }) {
  const recipes = [...(await readFile('packages/etcd-api/README.md', 'utf8')).matchAll(RECIPE)]
  if (recipes.length !== RUNNERS.length) throw new Error(`the README has ${recipes.length} recipes`)
  const cwd = await mkdtemp(join(home, 'recipes-'))
  await writeFile(join(cwd, 'package.json'), '{ "private": true, "type": "module" }')
  const install = (args) => promisify(execFile)('npm', ['install', ...args], { cwd, env })
  await install([`--before=${new Date(Date.now() - MIN_AGE_MS).toISOString()}`, ...RUNNERS])
  await install(archives)
  for (const [code, file, command] of recipes) {
    await writeFile(join(cwd, file), code)
    await promisify(exec)(`${command} ${file}`, { cwd, env, timeout: TIMEOUT_MS })
  }
}
