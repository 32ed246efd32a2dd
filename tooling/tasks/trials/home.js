/**
 * Simulates a new user's environment with a temporary home directory. The directory holds the test
 * projects and a symlink to this repository.
 */
import { exec } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { promisify } from 'node:util'

const COMMAND_TIMEOUT_MS = 600_000
/**
 * Avoid recent tool releases, whose transitive dependencies may not have reached the registry
 * mirror yet.
 */
const MIN_TOOL_AGE_MS = 14 * 24 * 60 * 60 * 1_000

/** Calls `use` with a temporary home directory. */
export async function withHome(use) {
  const folder = mkdtempSync(join(tmpdir(), 'coracle-home-'))
  symlinkSync(process.cwd(), join(folder, 'coracle'))
  try {
    return await use({ folder, env: environmentIn(folder) })
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  }
}

/**
 * Returns the environment variables for installation tests. Keeps the user's npm registry settings,
 * but uses empty caches and removes workspace binaries from the PATH.
 */
function environmentIn(home) {
  const { INIT_CWD: _cwd, NODE_PATH: _modules, ...inherited } = process.env
  const PATH = inherited.PATH.split(delimiter)
    .filter((folder) => !folder.startsWith(join(process.cwd(), 'node_modules')))
    .join(delimiter)
  const env = { ...inherited, PATH, HOME: home, npm_config_update_notifier: 'false' }
  // Skip npm's cache revalidation. Every cache entry was downloaded during this run, so it is still
  // fresh.
  env.npm_config_prefer_offline = 'true'
  env.npm_config_userconfig ??= join(homedir(), '.npmrc')
  for (const name of ['cache', 'prefix', 'local_prefix', 'global_prefix', 'user_agent'])
    delete env[`npm_config_${name}`]
  return {
    ...env,
    NEXT_TELEMETRY_DISABLED: '1',
    YARN_ENABLE_TELEMETRY: '0',
    DENO_NO_UPDATE_CHECK: '1',
  }
}

/** Creates an empty project. The project can access this repository at `../coracle`. */
export function newProject({ folder: home, env }) {
  const folder = mkdtempSync(join(home, 'project-'))
  const project = {
    folder,
    env,
    write(file, text) {
      mkdirSync(dirname(join(folder, file)), { recursive: true })
      writeFileSync(join(folder, file), text)
    },
    /** Runs a shell command and returns its stdout. Errors include the full output. */
    async run(command) {
      const options = { cwd: folder, env, timeout: COMMAND_TIMEOUT_MS }
      const { stdout } = await promisify(exec)(command, options).catch((error) => {
        throw new Error(`${error.message}\n${error.stdout}`, { cause: error })
      })
      return stdout
    },
    installTools(...tools) {
      const before = new Date(Date.now() - MIN_TOOL_AGE_MS).toISOString()
      return project.run(`npm install --before=${before} ${tools.join(' ')}`)
    },
  }
  project.write('package.json', '{ "private": true }')
  return project
}
