import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path/posix'
import { ROOT } from '@coracle/tooling-vitest/workspace'
import { expect, test } from 'vitest'
import { listFiles } from '../files.js'
import { libraries, publicPackages } from '../libraries.js'
import { anchorsOf, findInstallLines, linksOf } from '../markdown.js'
import { forRegistry, LIBRARY_GUIDE } from '../packing/registry-docs.js'
import { EXAMPLES, findStaleExcerpts, isExcerptOf, linkedExamples } from './example-files.ts'

const root = ROOT.replaceAll('\\', '/')
const core = 'packages/raft-core/src'
const read = (file: string): string => readFileSync(join(root, file), 'utf8')

const files = listFiles(root)
const pages = files.filter((file) => file.endsWith('.md'))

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

test('a page links to every example file', () => {
  const linked = pages.flatMap(linkedExamples)
  const unlinked = files.filter((file) => file.startsWith(EXAMPLES) && !linked.includes(file))
  expect(unlinked).toEqual([`${EXAMPLES}tsconfig.json`])
})

test('every excerpt matches its example file', () => {
  expect(pages.flatMap(findStaleExcerpts)).toEqual([])
})

test.each([
  ['b()\nc()\n', true],
  ['a()\n// ...\nc()\n', true],
  ['# ...\nb()\n# ...\n', true],
  ['a()\nc()\n', false],
  ['c()\n// ...\na()\n', false],
  ['b(\n', false],
])('whether %j is an excerpt of three calls: %s', (excerpt, matches) => {
  expect(isExcerptOf(excerpt, 'a()\n  b()\n  c()\n')).toBe(matches)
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
  const parents = [core, 'apps/kv-server/src', ...parts, 'packages/etcd-api/src']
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

test('every page of the manual has a distinct title, and a distinct name in the index', () => {
  const repeated = (names: string[]) => names.filter((name, at) => names.indexOf(name) !== at)
  const manual = pages.filter((page) => page.startsWith('apps/docs/'))
  expect(repeated(manual.map((page) => read(page).split('\n')[0]!))).toEqual([])
  expect(repeated(read('apps/docs/README.md').match(/\[.+?\](?=\()/g)!)).toEqual([])
})

test('no documented command installs Coracle packages from a registry, until all of them do', () => {
  const fromRegistry = /\b(npm (i|install)|(pnpm|yarn|bun) add) .*@coracle\/[\w-]+(?![\w@-])/
  const isPublished = fromRegistry.test(read(LIBRARY_GUIDE))
  const isWrong = (page: string, text: string): boolean =>
    isPublished ? forRegistry(page, text) !== text : fromRegistry.test(text)
  expect(pages.filter((page) => isWrong(page, read(page)))).toEqual([])
})

test('every page can be switched to the registry, and then installs the same packages', () => {
  const commandsIn = (text: string) => new Set(findInstallLines(text).map(({ command }) => command))
  for (const page of files.filter((file) => /\.md(\.template)?$/.test(file)))
    expect(commandsIn(forRegistry(page, read(page))), page).toEqual(commandsIn(read(page)))
})

test('the switch to the registry converts a command and the sentence before it', () => {
  const page = (source: string, names: string): string =>
    `Install from [${source}](installing.md):\n\nnpm install --save-dev ${names} zod\n`
  const vendor = '$(npx -y pnpm@12 -C ../coracle vendor tables etcd-api)'
  expect(forRegistry('a.md', page('a local\nclone', vendor))).toBe(
    page('npm', '@coracle/tables @coracle/etcd-api'),
  )
})

test.each(['Put the repository in `../coracle`.', 'The packages are not yet published to npm.'])(
  'the switch to the registry rejects "%s"',
  (text) => expect(() => forRegistry('a.md', text)).toThrow('a.md cannot be switched'),
)

test('the documented install commands include every public Coracle package and no private ones', () => {
  const named = pages.flatMap((page) => findInstallLines(read(page))).flatMap(({ ours }) => ours)
  expect(new Set(named)).toEqual(new Set(publicPackages(root).keys()))
})

test('install commands have no line continuation, which differs between shells', () => {
  expect(pages.filter((page) => /^npm install .*\\$/m.test(read(page)))).toEqual([])
})

test('the package table lists every library', () => {
  const links = linksOf(read('apps/docs/core/choosing.md'))
  for (const { folder } of libraries(root)) expect(links).toContain(`../../../${folder}`)
})

test('messages quoted in the troubleshooting guide exist in the source', () => {
  const [symptoms = ''] = read('apps/docs/server/troubleshooting.md').split('## High latency')
  const texts = symptoms.match(/(?<=^\| (`[^`]+`, )?`)[^`]+/gm)!
  const sources = files.filter((file) => /^(apps\/kv-server|packages\/[^/]+)\/src\//.test(file))
  // Some log messages appear in the source only as hyphenated event names.
  const source = sources.map(read).join().replaceAll('-', ' ')
  expect(texts.filter((text) => !source.includes(text))).toEqual([])
})

test('messages quoted in the error reference exist in the source', () => {
  const cells = read('apps/docs/reference/errors.md').match(/^\| `[a-z][^|]+/gm)!
  const source = read('packages/etcd-protocol/src/errors.ts')
  for (const [, text] of cells.join().matchAll(/`(.+?)`/g))
    expect(source).toContain(`'etcdserver: ${text}'`)
})
