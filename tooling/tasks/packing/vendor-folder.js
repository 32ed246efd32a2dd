/**
 * Manages the tarballs in a user project's `vendor` directory, which are committed and referenced
 * by its lockfile.
 */
import { createHash } from 'node:crypto'
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { archiveName, compress } from './archive.js'

/** `bun init` and GitHub's template for Node ignore `*.tgz`, so `git add vendor` would add nothing. */
const GITIGNORE = '# package.json refers to these archives.\n!coracle-*.tgz\n'

/** Packs the library in `content` into `vendor` and returns the tarball's file name. */
export async function addToVendor(content, vendor) {
  const archive = `${content}.tgz`
  await compress(content, archive)
  // Include a content hash in the name, because lockfiles pin each tarball's checksum.
  const hash = createHash('sha256').update(readFileSync(archive)).digest('hex')
  const file = archiveName(content, hash.slice(0, 8))
  mkdirSync(vendor, { recursive: true })
  copyFileSync(archive, join(vendor, file))
  const gitignore = join(vendor, '.gitignore')
  if (!existsSync(gitignore)) writeFileSync(gitignore, GITIGNORE)
  return file
}
