/** Helpers for npm tarballs, which are .tgz files containing a `package` directory. */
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

/** Lists files recursively, as sorted relative paths. */
export function listFiles(folder) {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => statSync(join(folder, path)).isFile())
    .map((path) => path.replaceAll('\\', '/'))
    .sort()
}

/**
 * Returns a tarball name such as `coracle-tables-0.3.0.tgz`. Any `suffixes` are inserted after the
 * version number.
 */
export function archiveName(content, ...suffixes) {
  const { name, version } = readManifest(content)
  return `${[name.slice(1).replace('/', '-'), version, ...suffixes].join('-')}.tgz`
}

/**
 * Packs `folder` into a tarball. The output is reproducible, because pnpm normalizes timestamps and
 * ownership.
 */
export async function compress(folder, archive) {
  await promisify(execFile)('pnpm', ['--dir', folder, 'pack', '--out', resolve(archive)])
}

/**
 * Extracts a tarball into the directory that contains it. Returns the path of the extracted
 * package.
 */
export async function extract(archive) {
  await promisify(execFile)('tar', ['-xzf', archive, '-C', dirname(archive)])
  return join(dirname(archive), 'package')
}
