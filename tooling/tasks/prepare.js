/**
 * Works around two npm bugs in `npm install --global GIT-URL`.
 *
 * npm normally clones the repository, installs dependencies, runs `prepare` and packs the result.
 * With `--global`, it skips the dependencies and creates a global symlink to the temporary clone,
 * which later dangles (https://github.com/npm/cli/issues/8440,
 * https://github.com/npm/cli/issues/4148).
 *
 * This script installs the dependencies if they are missing, or otherwise replaces the symlink with
 * an empty directory. It is a no-op in a regular clone.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, lstatSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'

if (!existsSync('node_modules/esbuild')) installDependencies()
else if (process.env.npm_config_global === 'true') removeLink()

function installDependencies() {
  const options = ['--global=false', '--no-package-lock', '--ignore-scripts', '--no-audit']
  const isWindows = process.platform === 'win32'
  const { status } = spawnSync('npm', ['install', ...options], {
    stdio: 'inherit',
    shell: isWindows,
  })
  process.exitCode = status ?? 1
}

function removeLink() {
  const { name } = JSON.parse(readFileSync('package.json', 'utf8'))
  const library = process.platform === 'win32' ? '' : 'lib'
  const place = join(process.env.npm_config_global_prefix, library, 'node_modules', name)
  if (!lstatSync(place, { throwIfNoEntry: false })?.isSymbolicLink()) return
  rmSync(place)
  mkdirSync(place)
}
