/**
 * Writes package tarballs to the `vendor` directory of a user's project. Users commit these
 * tarballs along with their lockfile.
 */
import { createHash } from 'node:crypto'
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { archiveName, compress } from './archive.js'

/**
 * Makes git track the vendored tarballs. Common .gitignore templates, such as Bun's and GitHub's,
 * exclude `*.tgz`.
 */
const GITIGNORE = '# package.json refers to these archives.\n!coracle-*.tgz\n'

/**
 * Creates a tarball of the `content` directory in the `vendor` directory. Returns the tarball's
 * file name.
 */
export async function addToVendor(content, vendor) {
  const archive = `${content}.tgz`
  await compress(content, archive)
  // Include a content hash in the file name. Reusing a name for different content would fail the
  // lockfile's integrity check.
  const hash = createHash('sha256').update(readFileSync(archive)).digest('hex')
  const file = archiveName(content, hash.slice(0, 8))
  mkdirSync(vendor, { recursive: true })
  copyFileSync(archive, join(vendor, file))
  const gitignore = join(vendor, '.gitignore')
  if (!existsSync(gitignore)) writeFileSync(gitignore, GITIGNORE)
  return file
}
