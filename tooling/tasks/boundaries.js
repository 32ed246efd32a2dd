/** Enforces import boundaries between packages and directories. */
import { existsSync, readdirSync } from 'node:fs'
import { findWrongImports } from './imports.js'
import { findWrongArrows } from './layers.js'

const sources = ['packages', 'apps']
  .flatMap((group) => readdirSync(group).map((name) => `${group}/${name}/src`))
  .filter(existsSync)
const wrong = [...findWrongArrows('.'), ...(await findWrongImports(process.cwd(), sources))]
for (const line of wrong) console.error(line)
if (wrong.length > 0) process.exitCode = 1
