/** Helpers for npm tarballs, which are .tgz files containing a `package` directory. */
import { execFile } from 'node:child_process'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import * as tar from 'tar'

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
  // The package is already built, and its `prepack` script would rebuild it while others read it.
  await pnpm('--dir', folder, '--config.ignore-scripts=true', 'pack', '--out', resolve(archive))
}

/** Prefers the pnpm that runs this script. On Windows, the PATH may have only a shim for shells. */
function pnpm(...args) {
  const { npm_execpath: path = '' } = process.env
  const program = basename(path).startsWith('pn') ? path : 'pnpm'
  const run = promisify(execFile)
  return /\.[cm]?js$/.test(program) ? run(process.execPath, [program, ...args]) : run(program, args)
}

/**
 * Extracts a tarball into the directory that contains it. Returns the path of the extracted
 * package.
 */
export function extract(archive) {
  tar.extract({ file: archive, cwd: dirname(archive), strict: true, sync: true })
  return join(dirname(archive), 'package')
}
