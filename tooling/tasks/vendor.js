/**
 * `pnpm -C ../coracle vendor NAME...` writes a tarball of each package and of its Coracle
 * dependencies to the calling project's `vendor` directory.
 *
 * It prints only package specifiers, for use in command substitution:
 * `npm install $(pnpm -C ../coracle vendor tables)`.
 */
import { join } from 'node:path'
import { build } from '@coracle/tooling-vitest/workspace'
import { publicPackages } from './libraries.js'
import { withPacker } from './packing/pack.js'
import { addToVendor } from './packing/vendor-folder.js'
import { vendorPackages } from './packing/vendor-project.js'

const packages = publicPackages()
const shortNames = [...packages.keys()].map((name) => name.replace('@coracle/', ''))
const asked = [...new Set(process.argv.slice(2).map((name) => name.replace('@coracle/', '')))]
const unknown = asked.filter((name) => !shortNames.includes(name))
if (asked.length === 0 || unknown.length > 0) {
  const problem =
    asked.length === 0 ? 'name a package' : `there is no package ${unknown.join(', ')}`
  console.error(`${problem}; the packages are ${shortNames.join(', ')}`)
  process.exit(2)
}

// pnpm runs scripts in the workspace and sets INIT_CWD to the caller's directory.
const project = process.env.INIT_CWD ?? '.'
const requested = asked.map((name) => `@coracle/${name}`)
const { specifiers, updated } = await vendorPackages(project, { packages, requested, pack })
if (updated.length > 0) console.error(`Updated in package.json: ${updated.join(', ')}`)
console.log(specifiers.join('\n'))

function pack(names) {
  if (!build(names.map((name) => packages.get(name).folder))) process.exit(1)
  const vendor = join(project, 'vendor')
  return withPacker(packages, (packer) =>
    Promise.all(names.map(async (name) => addToVendor(await packer.vendored(name), vendor))),
  )
}
