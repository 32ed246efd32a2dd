/** `pnpm check [NAME...]`: runs these checks, or all. One that fails does not stop the later ones. */
import { spawnSync } from 'node:child_process'

const CHECKS = new Map([
  ['types', 'node tooling/tasks/turbo.js typecheck'],
  ['lint', 'oxlint'],
  ['format', 'oxfmt --check .'],
  ['boundaries', 'node tooling/tasks/boundaries.js'],
  ['unused', 'knip --no-config-hints --include files,dependencies,unlisted,unresolved'],
])

const all = [...CHECKS.keys()]
const names = process.argv.length > 2 ? process.argv.slice(2) : all
const unknown = names.find((name) => !CHECKS.has(name))
if (unknown !== undefined) throw new RangeError(`${unknown} is none of ${all.join(', ')}`)

for (const name of names) {
  if (spawnSync(CHECKS.get(name), { shell: true, stdio: 'inherit' }).status === 0) continue
  console.error(`failed: pnpm check ${name}`)
  process.exitCode = 1
}
