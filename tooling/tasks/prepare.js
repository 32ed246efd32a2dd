/**
 * Works around two bugs of npm in `npm install --global GIT-URL`.
 *
 * For a git URL, npm clones the repository, installs the dependencies in the clone, runs the script
 * `prepare`, and packs the result. With `--global`, its second step goes wrong: it installs no
 * dependencies, and it links the clone into the global folder, where the link breaks as soon as the
 * clone is removed (https://github.com/npm/cli/issues/8440, https://github.com/npm/cli/issues/4148).
 *
 * So this script installs the dependencies if they are missing, and else replaces the link by an empty
 * folder. In an ordinary clone it does nothing.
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
