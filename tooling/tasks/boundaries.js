/** Enforces import boundaries between packages and directories, and raft-core's public API. */
import { existsSync, readdirSync } from 'node:fs'
import { findInternalExports } from './exports.js'
import { findWrongImports } from './imports.js'
import { findWrongArrows } from './layers.js'

const sources = ['packages', 'apps']
  .flatMap((group) => readdirSync(group).map((name) => `${group}/${name}/src`))
  .filter(existsSync)
const wrong = [
  ...findWrongArrows('.'),
  ...(await findWrongImports(process.cwd(), sources)),
  ...findInternalExports('packages/raft-core/src'),
]
for (const line of wrong) console.error(line)
if (wrong.length > 0) process.exitCode = 1
