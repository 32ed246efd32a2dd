/**
 * `pnpm -C ../coracle vendor NAME...` writes a standalone tarball of each package to the calling
 * project's `vendor` directory.
 *
 * It prints only package specifiers, for use in command substitution:
 * `npm install $(pnpm -C ../coracle vendor tables)`.
 */
import { join } from 'node:path'
import { build } from '@coracle/tooling-vitest/workspace'
import { publicPackages } from './libraries.js'
import { withPacker } from './packing/pack.js'
import { addToVendor } from './packing/vendor-folder.js'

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

const names = asked.map((name) => `@coracle/${name}`)
const folders = names.map((name) => packages.get(name).folder)
if (!build(folders)) process.exit(1)

// pnpm runs scripts in the workspace and sets INIT_CWD to the caller's directory.
const vendor = join(process.env.INIT_CWD ?? '.', 'vendor')
const specifiers = await withPacker(packages, (packer) =>
  Promise.all(
    names.map(async (name) => {
      const file = await addToVendor(await packer.standalone(name), vendor)
      // Yarn 4 requires the `name@` prefix before `file:`. Other package managers accept both
      // forms.
      return `${name}@file:./vendor/${file}`
    }),
  ),
)
console.log(specifiers.join('\n'))
