/** Lists and builds workspace packages. Shared by the test setup and the scripts in tooling/tasks. */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export const ROOT = join(import.meta.dirname, '../..')
const INSTALLED_SEPARATELY = ['apps/docs', 'tooling/analysis']

/** Returns each package's manifest and its directory relative to `root`. */
export function workspacePackages(root = ROOT) {
  return ['packages', 'tooling', 'apps']
    .flatMap((parent) => readdirSync(join(root, parent)).map((name) => `${parent}/${name}`))
    .filter(
      (folder) =>
        !INSTALLED_SEPARATELY.includes(folder) && existsSync(join(root, folder, 'package.json')),
    )
    .map((folder) => readPackage(root, folder))
}

export function readPackage(root, folder) {
  return { folder, manifest: JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8')) }
}

/**
 * Builds the given packages and their dependencies, or all packages if `folders` is empty. Returns
 * true on success. If the build fails, turbo's output is written to stderr, so that it does not mix
 * with the caller's stdout.
 */
export function build(folders) {
  const turbo = join(ROOT, 'node_modules/turbo/bin/turbo')
  const filters = folders.map((folder) => `--filter=./${folder}`)
  const { isTTY } = process.stderr
  if (isTTY) process.stderr.write('Building Coracle: up to a minute the first time ...')
  const { error, status, stdout, stderr } = spawnSync(
    process.execPath,
    [turbo, 'run', 'build', ...filters],
    { cwd: ROOT, encoding: 'utf8', env: { ...process.env, TURBO_TELEMETRY_DISABLED: '1' } },
  )
  if (isTTY) process.stderr.write('\r\x1b[K')
  if (error) throw error
  if (status !== 0) process.stderr.write(stdout + stderr)
  return status === 0
}
