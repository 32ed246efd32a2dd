/**
 * Checks that the libraries export only what the manual shows, and that each export of `./internal`
 * has a user. Reads the sources, so it needs no build.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'
import { createReader, targetOf } from './exports.js'
import { listFiles } from './files.js'
import { isInternalEntry, libraries } from './libraries.js'
import { findInlineCode } from './markdown.js'

/** The upgrade pages are excluded, because they also name what was removed. */
const PAGE =
  /^(README\.md|(packages\/(?!test-)|apps\/)[^/]+\/README\.md|apps\/docs\/(?!reference\/upgrade-to-).*\.md)$/
/** example-contexts.ts has the imports that the manual's fragments omit. */
const EXAMPLE = /^apps\/(demo-[^/]+\/src|docs\/examples)\/|\/example-contexts\.ts$/
const CODE = /\.(tsx?|m?js)$/

const STATIC_IMPORT = /(?:import|export)\s+(?:type\s+)?\{([^}]*)\}\s*from '(@coracle\/[^']+)'/g
const DYNAMIC_IMPORT = /\{([^{}]*)\} = await import\('(@coracle\/[^']+)'\)/g
const NAMESPACE_IMPORT = /import (?:type )?\* as (\w+) from '(@coracle\/[^']+)'/g

/** @returns {string[]} A description of each violation in the workspace at `root`. */
export function findWrongExports(root) {
  const files = listFiles(root)
  const read = (...patterns) =>
    files
      .filter((file) => patterns.some((pattern) => pattern.test(file)))
      .map((file) => readFileSync(join(root, file), 'utf8'))
  const named = new Set(read(PAGE).flatMap(namesIn))
  const shown = new Set(read(PAGE, EXAMPLE).flatMap(importsIn))
  const used = new Set(read(CODE).flatMap(importsIn))

  const { checker, exports } = readLibraries(root)
  const documented = exports.filter(
    ({ key, name, isInternal }) => !isInternal && (shown.has(key) || named.has(name)),
  )
  const covered = withMentionedTypes(
    checker,
    documented.map(({ target }) => target),
  )
  const problemOf = ({ key, target, isInternal }) => {
    if (!isInternal)
      return covered.has(target) ? null : 'no page shows it: document it, or move it to ./internal'
    if (shown.has(key)) return 'a page or demo imports it: use a public entry point'
    return used.has(key) ? null : 'no other package imports it: remove the export'
  }
  return exports
    .filter((each) => problemOf(each) !== null)
    .map((each) => `${each.specifier} exports ${each.name}, but ${problemOf(each)}`)
}

/** Lists the exports of every entry point. */
function readLibraries(root) {
  const entries = libraries(root).flatMap(({ folder, manifest }) =>
    Object.entries(manifest.exports).map(([path, conditions]) => ({
      specifier: manifest.name + path.slice(1),
      file: join(root, folder, conditions['@coracle/source']),
      isInternal: isInternalEntry(path),
    })),
  )
  const { checker, exportsOf } = createReader(entries.map(({ file }) => file))
  const exports = entries.flatMap(({ specifier, file, isInternal }) =>
    exportsOf(file).map(({ name, target }) => {
      return { specifier, name, target, isInternal, key: `${specifier} ${name}` }
    }),
  )
  return { checker, exports }
}

/** Returns the names that a page's inline code starts with or calls. */
function namesIn(page) {
  return findInlineCode(page).flatMap(
    (code) => code.match(/^\w+(?=$|[<.])|(?<![\w.])\w+(?=\()/g) ?? [],
  )
}

/** Returns `SPECIFIER NAME` for each name that the text imports from a Coracle package. */
function importsIn(text) {
  const listed = [...text.matchAll(STATIC_IMPORT), ...text.matchAll(DYNAMIC_IMPORT)].flatMap(
    ([, list, specifier]) =>
      [...list.matchAll(/(?:^|,)\s*(?:type\s+)?(\w+)/g)].map(([, name]) => `${specifier} ${name}`),
  )
  const members = [...text.matchAll(NAMESPACE_IMPORT)].flatMap(([, namespace, specifier]) =>
    [...text.matchAll(new RegExp(String.raw`\b${namespace}\.(\w+)`, 'g'))].map(
      ([, name]) => `${specifier} ${name}`,
    ),
  )
  return [...listed, ...members]
}

/** Returns the symbols, and all that their declarations mention, directly or indirectly. */
function withMentionedTypes(checker, symbols) {
  const found = new Set(symbols)
  const visit = (node) => {
    if (isImplementation(node)) return
    const symbol = ts.isIdentifier(node) ? checker.getSymbolAtLocation(node) : undefined
    if (symbol !== undefined) found.add(targetOf(checker, symbol))
    ts.forEachChild(node, visit)
  }
  // The loop also visits the symbols that it adds.
  for (const { flags, declarations = [] } of found)
    if ((flags & ts.SymbolFlags.ValueModule) === 0) declarations.forEach(visit)
  return found
}

/** Whether users cannot see the node, because it is hidden or missing in the declaration file. */
function isImplementation(node) {
  const { parent } = node
  return (
    node === parent.body ||
    (node === parent.initializer && parent.type !== undefined) ||
    (node.name !== undefined && ts.isPrivateIdentifier(node.name)) ||
    node.modifiers?.some(({ kind }) => kind === ts.SyntaxKind.PrivateKeyword) ||
    ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal')
  )
}
