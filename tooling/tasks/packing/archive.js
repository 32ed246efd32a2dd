/** Reads, writes and names packages as npm stores them: a folder `package` inside a .tgz file. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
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

/** Eight characters that change when the name or the content of any file does. */
export function hashFolder(folder) {
  const hash = createHash('sha256')
  for (const path of listFiles(folder)) hash.update(path).update(readFileSync(join(folder, path)))
  return hash.digest('hex').slice(0, 8)
}

/** For example `coracle-tables-0.3.0.tgz`, with any suffixes after the version. */
export function archiveName(content, ...suffixes) {
  const { name, version } = readManifest(content)
  return `${[name.slice(1).replace('/', '-'), version, ...suffixes].join('-')}.tgz`
}

/** Writes the archive of `content`, a folder named `package`. The file appears only when it is whole. */
export async function compress(content, archive) {
  const partial = `${archive}.partial`
  await tar(['-czf', partial, '-C', dirname(content), 'package'])
  renameSync(partial, archive)
}

/** Unpacks an archive beside itself, and returns the folder. */
export async function extract(archive) {
  await tar(['-xzf', archive, '-C', dirname(archive)])
  return join(dirname(archive), 'package')
}

function tar(args) {
  // Without this variable, the tar of macOS adds a file of attributes for each file.
  return promisify(execFile)('tar', args, { env: { ...process.env, COPYFILE_DISABLE: '1' } })
}
