/**
 * Keeps packages in branches of git. A package manager installs such a branch by its URL, as it
 * would an archive: it has nothing to build, and runs no script.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { readManifest } from './archive.js'

/** Git refuses to commit until it knows a user, which it does not on a new machine. */
const NO_USER = {
  GIT_AUTHOR_NAME: 'pnpm release',
  GIT_AUTHOR_EMAIL: '',
  GIT_COMMITTER_NAME: 'pnpm release',
  GIT_COMMITTER_EMAIL: '',
}

/**
 * Makes `content` the next commit of its package's branch, and returns the name of that: `release`
 * for the server, and `release-tables` for `tables`. What is checked out is not touched.
 */
export function commitToBranch(content, { repository, message }) {
  const [, name] = readManifest(content).name.split('/')
  const branch = name === 'server' ? 'release' : `release-${name}`
  const env = {
    ...process.env,
    ...(knowsUser(repository) ? {} : NO_USER),
    GIT_DIR: repository,
    GIT_WORK_TREE: content,
    GIT_INDEX_FILE: join(content, '../index'),
  }
  const inContent = (...args) => git(args, { cwd: content, env })
  inContent('add', '--all', '--force', '.')
  const last = inContent('for-each-ref', '--format=%(objectname)', `refs/heads/${branch}`)
  const parent = last === '' ? [] : ['-p', last]
  const commit = inContent('commit-tree', inContent('write-tree'), ...parent, '-m', message)
  inContent('update-ref', `refs/heads/${branch}`, commit)
  return branch
}

function knowsUser(repository) {
  return spawnSync('git', ['--git-dir', repository, 'var', 'GIT_COMMITTER_IDENT']).status === 0
}

/** Runs git, and returns what it printed. */
export function git(args, options = {}) {
  return execFileSync('git', args, { encoding: 'utf8', ...options }).trim()
}
