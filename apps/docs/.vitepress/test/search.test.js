/** Queries the index of the built site for every export, method and error code in the source. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import MiniSearch from 'minisearch'
import ts from 'typescript'
import { readExports } from '../../../../tooling/tasks/exports.js'
import { libraries } from '../../../../tooling/tasks/libraries.js'
import { listPackages } from '../api-pages.js'
import { ROOT, SITE } from '../routes.js'
import { searchOptions } from '../search.js'

const listFiles = (directory, pattern) =>
  readdirSync(directory, { recursive: true })
    .filter((file) => pattern.test(file))
    .map((file) => join(directory, file))
const read = (file) => readFileSync(file, 'utf8')

const DIST = join(SITE, 'dist')
const [indexFile] = listFiles(DIST, /@localSearchIndex/)
// `fields`, `prefix` and `boost` repeat the defaults of the search box.
const index = MiniSearch.loadJSON((await import(pathToFileURL(indexFile))).default, {
  fields: ['title', 'titles', 'text'],
  ...searchOptions.miniSearch.options,
  searchOptions: {
    prefix: true,
    boost: { title: 4, text: 2, titles: 1 },
    ...searchOptions.miniSearch.searchOptions,
  },
})

/** Returns the first three results, each with the HTML of the section that it opens. */
const search = (query) =>
  index
    .search(query)
    .slice(0, 3)
    .map((result) => {
      const [path, anchor] = result.id.split('#')
      const page = read(join(DIST, path.replace(/\/$/, '/index.html')))
      return { ...result, html: page.split(` id="${anchor}"`)[1].split(/<h\d/)[0] }
    })

function assertFound(cases) {
  assert.ok(cases.length > 50, `only ${cases.length} names were read from the source`)
  const missed = cases.filter(([query, isExplanation]) => !search(query).some(isExplanation))
  assert.deepEqual([...new Set(missed.map(([query]) => query))], [])
}

const defines = ({ id, html }, name) =>
  id.startsWith('/api/') && new RegExp(`^[^>]*>(\\w+\\.)?${name}\\b(?!.*Re-exports)`).test(html)

const isHidden = (node) =>
  ts.getJSDocTags(node).some(({ tagName }) => /internal|deprecated/.test(tagName.text))
const pages = listPackages().flatMap((library) => library.pages)
const exported = readExports(pages.map(({ entry }) => entry.file))
  .flatMap((exports, at) => exports.filter(({ name }) => pages[at].names.includes(name)))
  // An alias is documented under the original name.
  .filter(({ name, target }) => name === target.name)

/** Includes required properties of a function type. An override is documented by its base class. */
function isPublicMethod(member) {
  const { name, type, questionToken } = member
  const isMethod = ts.isMethodSignature(member) || ts.isMethodDeclaration(member)
  const isFunction =
    type && (ts.isFunctionTypeNode(type) || type.members?.some(ts.isCallSignatureDeclaration))
  const { Private, Override } = ts.ModifierFlags
  if (!name || !ts.isIdentifier(name) || isHidden(member)) return false
  if (ts.getCombinedModifierFlags(member) & (Private | Override)) return false
  return isMethod || (ts.isPropertySignature(member) && isFunction && !questionToken)
}

await test('the name of each export finds its definition', () => {
  assertFound(exported.map(({ name }) => [name, (result) => defines(result, name)]))
})

await test('the name of each method finds a definition, and its qualified name finds its own', () => {
  const cases = exported.flatMap(({ name: owner, target }) =>
    target.declarations
      .flatMap(({ members }) => members ?? [])
      .filter(isPublicMethod)
      .flatMap(({ name: { text: name } }) => [
        [name, (result) => defines(result, name)],
        [`${owner}.${name}()`, (result) => defines(result, name) && result.titles.includes(owner)],
      ]),
  )
  assertFound(cases)
})

await test('each error code finds its table row or, if no table has it, its type', () => {
  const codes = libraries(ROOT)
    .flatMap(({ folder }) => listFiles(join(ROOT, folder, 'src'), /\.ts$/))
    .flatMap(
      (file) =>
        read(file).match(/(type \w+Code|readonly code) ?[=:]([\s|]+('\w+'|\w+Code))+/g) ?? [],
    )
    .flatMap((declaration) => declaration.match(/(?<=')[A-Z_]+(?=')/g) ?? [])
  const firstCells = listFiles(DIST, /\.html$/)
    .map(read)
    .join('')
    .match(/<tr><td[^>]*><code.*?<\/td>/g)
    .join('')
  assertFound(
    codes.map((code) => {
      const word = new RegExp(`\\b${code}\\b`)
      const isRow = ({ html }) =>
        new RegExp(`^>[^<]*${code}[^<]*</code>((?!<tr>).)*</tr>`).test(html)
      const isType = ({ html, title }) => title.endsWith('Code') && word.test(html)
      return [code, (result) => isRow(result) || (!word.test(firstCells) && isType(result))]
    }),
  )
})

await test("a name or code that several packages have finds the core's first", () => {
  for (const [query, page] of [
    ['formatMetrics', '/api/raft-core/'],
    ['Entry', '/api/raft-core/'],
    ['backup()', '/api/(raft-core|kv-state-machine)/(?!groups)'],
    ['UNAVAILABLE', '/raft-core/.*#code-UNAVAILABLE'],
    ['OUTCOME_UNKNOWN', '/raft-core/.*#code-OUTCOME_UNKNOWN'],
    ['NO_SPACE', '/kv-state-machine.*#code-NO_SPACE'],
  ])
    assert.match(search(query)[0].id, new RegExp(page), query)
})

await test('a call as the manual writes it finds the method first', () => {
  for (const [query, owner] of [
    ['kv.get', 'KvStore'],
    ['kv.watch', 'KvStore'],
    ['node.close()', 'RunningNode'],
    ['node.addMember()', 'RunningNode'],
    ['etcd.get', 'EtcdClient'],
    ['db.transaction', 'OpenDatabase'],
  ]) {
    const [result] = search(query)
    assert.ok(defines(result, /\.(\w+)/.exec(query)[1]), `${query} finds ${result.id}`)
    assert.equal(result.titles.at(-1), owner)
  }
})

await test('a property and the method of a nested object find their definition first', () => {
  for (const [query, id] of [
    ['node.stopped', '/api/raft-core/proposing-and-reading.html#api-property-stopped'],
    ['electionTicks', '/api/raft-core/starting-a-node.html#api-property-electionticks'],
    ['leases.grant', '/api/kv-state-machine/reading-and-writing.html#leasesgrant'],
    ['kv.leases.get()', '/api/kv-state-machine/reading-and-writing.html#leasesget'],
  ])
    assert.equal(search(query)[0].id, id, query)
})

await test('a name that is pasted from code finds the same definition as the name', () => {
  for (const [pasted, name] of [
    ['`startNode`', 'startNode'],
    ['`node.stopped`', 'node.stopped'],
    ["'NO_SPACE'", 'NO_SPACE'],
    ["await kv.put('greeting', 'hello')", 'kv.put'],
  ])
    assert.equal(search(pasted)[0].id, search(name)[0].id, pasted)
})

await test("a topic finds the core's guide, also by a synonym", () => {
  for (const [query, section] of [
    ['levelStorage options', '/storage-level/README.html#options'],
    ['tcpTransport options', '/transport-tcp/README.html#options'],
    ['delete a node', '/core/membership.html#adding'],
    ['tls', '/transport-tcp/README.html#tls'],
    ['ssl', '/transport-tcp/README.html#tls'],
    ['copied folder', '/core/membership.html#copied-directories'],
  ])
    assert.ok(
      search(query).some(({ id }) => id.includes(section)),
      query,
    )
})

await test('a question has the same results as its keywords', () => {
  const idsOf = (query) => search(query).map(({ id }) => id)
  for (const [question, keywords] of [
    ['how do I remove a node', 'remove node'],
    ['Why is my leader slow?', 'leader slow'],
    ['what does a lease do', 'lease?'],
  ])
    assert.deepEqual(idsOf(question), idsOf(keywords))
  assert.ok(idsOf('how do I remove a node').some((id) => id.startsWith('/core/membership.')))
})

await test('a word that is also the name of many methods finds guides too', () => {
  for (const word of ['backup', 'snapshot', 'watch', 'lease', 'storage', 'restore', 'timeout'])
    assert.ok(search(word).filter(({ id }) => !id.startsWith('/api/')).length >= 2, word)
})
