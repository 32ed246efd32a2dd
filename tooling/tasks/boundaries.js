/**
 * Enforces import boundaries between packages and directories, the libraries' exports, and the rules
 * for multiple package instances.
 */
import { existsSync, readdirSync } from 'node:fs'
import { basename } from 'node:path'
import { findCopyHazards } from './copies.js'
import { exemptionsOf } from './copy-exemptions.js'
import { findWrongImports } from './imports.js'
import { findWrongArrows } from './layers.js'
import { libraries } from './libraries.js'
import { findWrongExports } from './public-exports.js'

const sources = ['packages', 'apps']
  .flatMap((group) => readdirSync(group).map((name) => `${group}/${name}/src`))
  .filter(existsSync)
const libraryNames = libraries().map(({ folder }) => basename(folder))
const wrong = [
  ...findWrongArrows('.'),
  ...(await findWrongImports(process.cwd(), sources)),
  ...findWrongExports(process.cwd()),
  ...findCopyHazards('packages', libraryNames, exemptionsOf),
]
for (const line of wrong) console.error(line)
if (wrong.length > 0) process.exitCode = 1
