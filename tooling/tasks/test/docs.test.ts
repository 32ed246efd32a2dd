import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { libraries, publicPackages } from '../libraries.js'
import { anchorsOf, findInstallLines, linksOf } from '../markdown.js'

const root = new URL('../../..', import.meta.url).pathname
const core = 'packages/raft-core/src'
const read = (file: string): string => readFileSync(join(root, file), 'utf8')

/** Tracked and untracked Markdown files, excluding files ignored by git. */
const pages = execFileSync('git', ['ls-files', '-co', '--exclude-standard', '*.md'], {
  cwd: root,
  encoding: 'utf8',
})
  .split('\n')
  .filter((page) => page !== '' && existsSync(join(root, page)))

function leadsSomewhere(page: string, link: string): boolean {
  const [path = '', anchor] = link.split('#')
  const target = path === '' ? page : join(dirname(page), path)
  if (!existsSync(join(root, target))) return false
  if (anchor === undefined) return true
  return anchorsOf(read(target.endsWith('.md') ? target : join(target, 'README.md'))).includes(
    anchor,
  )
}

test('all relative links and anchors resolve', () => {
  const broken = pages.flatMap((page) =>
    linksOf(read(page))
      .filter((link) => !leadsSomewhere(page, link))
      .map((link) => `${page}: ${link}`),
  )
  expect(broken).toEqual([])
})

test('the architecture page lists the handler file for every message type', () => {
  const rows = [
    ...read('apps/docs/internals/architecture.md').matchAll(
      /^\| `([a-z-]+)` .*`([a-z-]+\.ts)` \|$/gm,
    ),
  ]
  const types = [...read(`${core}/messages.ts`).matchAll(/extends Header<'([a-z-]+)'>/g)]
  expect(rows.map(([, type]) => type)).toEqual(types.map(([, type]) => type))
  const missing = rows
    .map(([, , file = '']) => file)
    .filter(
      (file) => !['protocol', 'node'].some((part) => existsSync(join(root, core, part, file))),
    )
  expect(missing).toEqual([])
})

test('the architecture page links to every source directory in raft-core, kv-server and etcd-api', () => {
  const targets = linksOf(read('apps/docs/internals/architecture.md')).map((link) =>
    join('apps/docs/internals', link),
  )
  const listFolders = (parent: string): string[] =>
    readdirSync(join(root, parent), { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => join(parent, name))
  const parts = ['base', 'console', 'member', 'tools'].map((part) => `apps/kv-server/src/${part}`)
  const parents = [core, `${core}/node`, 'apps/kv-server/src', ...parts, 'packages/etcd-api/src']
  const folders = parents.flatMap(listFolders)
  expect(folders.filter((each) => !parts.includes(each) && !targets.includes(each))).toEqual([])
})

test('each source link on the architecture page uses the target path as its text', () => {
  const page = read('apps/docs/internals/architecture.md')
  const links = [...page.matchAll(/\[`([a-z\d/.-]+)`\]\(([^)]+)\)/g)]
  expect(links.length).toBeGreaterThan(40)
  for (const [, name, target] of links) expect(target!.split('/src/')[1]).toBe(name)
})

test("the manual's index links to every page", () => {
  const listed = linksOf(read('apps/docs/README.md')).map((link) => join('apps/docs', link))
  const unlisted = pages.filter((page) => page.startsWith('apps/docs/') && !listed.includes(page))
  expect(unlisted).toEqual(['apps/docs/README.md'])
})

test('no documented command installs Coracle packages from a registry', () => {
  const fromRegistry = /\b(npm (i|install)|(pnpm|yarn|bun) add) .*@coracle\/[\w-]+(?![\w@-])/
  const manual = pages.filter((page) => !page.endsWith('CHANGELOG.md'))
  expect(manual.filter((page) => fromRegistry.test(read(page)))).toEqual([])
})

test('the documented install commands include every public Coracle package and no private ones', () => {
  const named = pages.flatMap((page) => findInstallLines(read(page))).flatMap(({ ours }) => ours)
  expect(new Set(named)).toEqual(new Set(publicPackages(root).keys()))
})

test('the package table lists every library', () => {
  const links = linksOf(read('apps/docs/start/choosing.md'))
  for (const { folder } of libraries(root)) expect(links).toContain(`../../../${folder}`)
})

test('messages quoted in the troubleshooting guide exist in the source', () => {
  const [symptoms = ''] = read('apps/docs/operate/troubleshooting.md').split('## High latency')
  const texts = symptoms.match(/(?<=^\| (`[^`]+`, )?`)[^`]+/gm)!
  const sources = ['apps/kv-server/src', 'packages/*/src/*']
  // Let each space also match a hyphen, because some log messages appear in the source only as
  // hyphenated event names.
  const patterns = texts.flatMap((text) => ['-e', text.replaceAll(' ', '[ -]')])
  const found = execFileSync('git', ['grep', '-ho', ...patterns, '--', ...sources], { cwd: root })
  for (const text of texts) expect(String(found).replaceAll('-', ' ')).toContain(text)
})

test('messages quoted in the error reference exist in the source', () => {
  const cells = read('apps/docs/reference/errors.md').match(/^\| `[^|]+/gm)!
  const source = read('packages/etcd-protocol/src/errors.ts')
  for (const [, text] of cells.join().matchAll(/`(.+?)`/g))
    expect(source).toContain(`'etcdserver: ${text}'`)
})
