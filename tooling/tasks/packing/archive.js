/** Reads, writes and names packages as npm stores them: a folder `package` inside a .tgz file. */
import { execFile } from 'node:child_process'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'

export function readManifest(folder) {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
}

export function writeManifest(folder, manifest) {
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
}

/** The paths of all files below a folder, relative to it and sorted. */
export function listFiles(folder) {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => statSync(join(folder, path)).isFile())
    .map((path) => path.replaceAll('\\', '/'))
    .sort()
}

/** For example `coracle-tables-0.3.0.tgz`, with any suffixes after the version. */
export function archiveName(content, ...suffixes) {
  const { name, version } = readManifest(content)
  return `${[name.slice(1).replace('/', '-'), version, ...suffixes].join('-')}.tgz`
}

/**
 * Writes the archive of the package in `folder`. pnpm gives all files one date and one owner, so the
 * same content gives the same bytes whenever it is packed.
 */
export async function compress(folder, archive) {
  await promisify(execFile)('pnpm', ['--dir', folder, 'pack', '--out', resolve(archive)])
}

/** Unpacks an archive beside itself, and returns the folder. */
export async function extract(archive) {
  await promisify(execFile)('tar', ['-xzf', archive, '-C', dirname(archive)])
  return join(dirname(archive), 'package')
}
