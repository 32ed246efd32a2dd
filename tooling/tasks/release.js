/**
 * `pnpm release` creates two artifacts for each public package: an npm tarball in archives/, and a
 * git branch containing the built package. Nothing is published or pushed.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { publicPackages } from './libraries.js'
import { archiveName, compress } from './packing/archive.js'
import { commitToBranch, git } from './packing/branch.js'
import { withPacker } from './packing/pack.js'

const packages = publicPackages()
const repository = git(['rev-parse', '--absolute-git-dir'])
const head = git(['rev-parse', '--short', 'HEAD'])

mkdirSync('archives', { recursive: true })
await withPacker(packages, async (packer) => {
  for (const name of packages.keys()) {
    const content = await packer.published(name)
    const archive = join('archives', archiveName(content))
    await compress(content, archive)
    const message = `Release ${name} of ${head}`
    const branch = commitToBranch(await packer.standalone(name), { repository, message })
    console.log(`${archive}, and the branch ${branch}`)
  }
})
