/** Finds the changes of the current branch, including uncommitted changes and untracked files. */
import { execFileSync } from 'node:child_process'

function git(root, ...args) {
  return execFileSync('git', args, {
    cwd: root,
    encoding: 'utf8',
    stdio: 'pipe',
    maxBuffer: Infinity,
  })
}

/** Runs `git ls-files`, omitting ignored files. */
export function listFiles(root, ...args) {
  const output = git(root, 'ls-files', '-z', '--exclude-standard', ...args)
  return output.split('\0').filter(Boolean)
}

function diff(root, base, ...args) {
  return git(root, 'diff', '--no-ext-diff', '--no-color', '--merge-base', base, ...args)
}

/** Lists the files that changed since the branch left `base`, including deleted files. */
export function changedFiles(root, base) {
  const tracked = diff(root, base, '--name-only', '--no-renames', '-z', '--').split('\0')
  return [...tracked.filter(Boolean), ...listFiles(root, '--others')]
}

/** Returns the first and last line of each added or modified section of a file, which may have moved. */
export function changedLines(root, base, file) {
  if (listFiles(root, '--others', '--', file).length > 0) return [[1, Infinity]]
  const paths = withOldPath(root, base, file)
  const patch = diff(root, base, '--find-renames', '--unified=0', '--', ...paths)
  return [...patch.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))?/gm)]
    .map(([, first, count = '1']) => [Number(first), Number(first) + Number(count) - 1])
    .filter(([first, last]) => first <= last)
}

/** Git detects a move only if it compares both paths. */
function withOldPath(root, base, file) {
  const moves = diff(root, base, '--find-renames', '--diff-filter=R', '--name-status', '-z', '--')
  for (const [, from, to] of moves.matchAll(/R\d+\0([^\0]+)\0([^\0]+)\0/g))
    if (to === file) return [from, to]
  return [file]
}
