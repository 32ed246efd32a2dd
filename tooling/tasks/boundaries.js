/** Checks which package may import which, as turbo.json says, and which folder. */
import { existsSync, readdirSync } from 'node:fs'
import { findWrongImports } from './imports.js'
import { bin, run } from './steps.js'

const sources = ['packages', 'apps']
  .flatMap((group) => readdirSync(group).map((name) => `${group}/${name}/src`))
  .filter(existsSync)
const [{ ok }, wrong] = await Promise.all([
  run(process.execPath, [bin('turbo', 'bin/turbo'), 'boundaries'], 'inherit'),
  findWrongImports(process.cwd(), sources),
])
for (const line of wrong) console.error(line)
if (!ok || wrong.length > 0) process.exitCode = 1
