import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { changedFiles, changedLines } from '../analysis/changes.js'

function createRepository() {
  const root = mkdtempSync(join(tmpdir(), 'coracle-changes-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const config = ['user.name=t', 'user.email=t@example.com', 'commit.gpgsign=false']
  const git = (...args: string[]) =>
    execFileSync('git', [...config.flatMap((each) => ['-c', each]), ...args], { cwd: root })
  const write = (file: string, lines: string) =>
    writeFileSync(join(root, file), lines.replaceAll(/./g, '$&\n'))
  const commit = (file: string, lines: string) => {
    write(file, lines)
    git('add', '.')
    git('commit', '-qm', file)
  }
  git('init', '-qb', 'main')
  return { root, git, write, commit }
}

test("a branch's changes include uncommitted work, but not later commits of its base", () => {
  const { root, git, write, commit } = createRepository()
  commit('edited', 'abcdefg')
  git('branch', 'work')
  commit('later', 'a')
  git('checkout', '-q', 'work')
  commit('edited', 'Xbcdefg')
  write('edited', 'XbdeYZfg')
  write('new', 'a')

  expect(changedFiles(root, 'main')).toEqual(['edited', 'new'])
  expect(changedLines(root, 'main', 'edited')).toEqual([
    [1, 1],
    [5, 6],
  ])
  expect(changedLines(root, 'main', 'new')).toEqual([[1, Infinity]])
})

test('only the edited lines of a moved file count as changed', () => {
  const { root, git, commit } = createRepository()
  commit('before', 'abcdefg')
  git('checkout', '-qb', 'work')
  git('mv', 'before', 'after')
  commit('after', 'abcXefg')

  expect(changedLines(root, 'main', 'after')).toEqual([[4, 4]])
})
