/**
 * Commits prebuilt packages to git branches, so that they can be installed by git URL without
 * running build scripts.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { readManifest } from './archive.js'

/** Fallback identity for machines with no git user configured. */
const NO_USER = {
  GIT_AUTHOR_NAME: 'pnpm release',
  GIT_AUTHOR_EMAIL: '',
  GIT_COMMITTER_NAME: 'pnpm release',
  GIT_COMMITTER_EMAIL: '',
}

/**
 * Commits `content` to the package's release branch without touching the working tree. Returns the
 * branch name: `release` for the server, or `release-NAME` for a library.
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

/** Runs git and returns its stdout. */
export function git(args, options = {}) {
  return execFileSync('git', args, { encoding: 'utf8', ...options }).trim()
}
