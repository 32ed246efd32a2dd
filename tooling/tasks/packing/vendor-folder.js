/** The folder `vendor` of a user's project, whose archives are committed and named in a lockfile. */
import { createHash } from 'node:crypto'
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { archiveName, compress } from './archive.js'

/** `bun init` and GitHub's template for Node ignore `*.tgz`, so `git add vendor` would add nothing. */
const GITIGNORE = '# package.json refers to these archives.\n!coracle-*.tgz\n'

/** Writes the archive of the packed library `content` into `vendor`, and returns its file name. */
export async function addToVendor(content, vendor) {
  const archive = `${content}.tgz`
  await compress(content, archive)
  // A lockfile holds the checksum of a file's bytes, so other bytes must get another name.
  const hash = createHash('sha256').update(readFileSync(archive)).digest('hex')
  const file = archiveName(content, hash.slice(0, 8))
  mkdirSync(vendor, { recursive: true })
  copyFileSync(archive, join(vendor, file))
  const gitignore = join(vendor, '.gitignore')
  if (!existsSync(gitignore)) writeFileSync(gitignore, GITIGNORE)
  return file
}
