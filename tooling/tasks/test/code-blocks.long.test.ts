import { execFileSync, spawnSync } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import ts from 'typescript'
import { expect, test } from 'vitest'
import { CORE_PACKAGES } from '../libraries.js'
import { findBlocks } from '../markdown.js'
import { AMBIENT_MODULES, COMMENT_CONTEXT, CONTEXTS } from './example-contexts.ts'
import { readPageWithExamples } from './example-files.ts'
import {
  folders,
  installedBy,
  projectWith,
  readImportedPages,
  readPage,
  root,
} from './example-projects.ts'

const MAX_COLUMNS = 80
const CORE_SOURCES = CORE_PACKAGES.map((name) => `packages/${name}/src/*.ts`)
/**
 * Matches a file name comment on the first line of an example. Other examples can import the
 * example by that name.
 */
const FILE_NAME = /^\/\/ (\S+\.m?ts)\b/
/** Includes the checks that `tsc --init` enables. */
const compilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
  noUncheckedSideEffectImports: true,
  verbatimModuleSyntax: true,
  isolatedModules: true,
  moduleDetection: 'force',
  declaration: true,
  module: 'nodenext',
  target: 'esnext',
  lib: ['esnext'],
  types: ['node'],
  allowImportingTsExtensions: true,
  skipLibCheck: true,
  noEmit: true,
}

function listPages(...patterns: string[]): string[] {
  const args = ['ls-files', '-co', '--exclude-standard', ...patterns]
  return execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim().split('\n')
}

/** Returns the names that a module imports or declares at the top level. */
function topLevelNames(code: string): string[] {
  const names: string[] = []
  function visit(node: ts.Node): void {
    const name = ts.getNameOfDeclaration(node as ts.Declaration)
    if (name === undefined) node.forEachChild(visit)
    else if (ts.isIdentifier(name)) names.push(name.text)
    else name.forEachChild(visit)
  }
  const declarations = [
    ts.isImportDeclaration,
    ts.isVariableStatement,
    ts.isFunctionDeclaration,
    ts.isTypeAliasDeclaration,
  ]
  for (const statement of ts.createSourceFile('example.mts', code, ts.ScriptTarget.Latest)
    .statements)
    if (declarations.some((matches) => matches(statement))) visit(statement)
  return names
}

/** Returns a page's examples, and the modules that they import from other pages. */
function examplesOfPage(page: string): string[] {
  const imported = readImportedPages(page)
    .flatMap((text) => findBlocks(text, ['ts']))
    .filter((code) => FILE_NAME.test(code))
  return [...findBlocks(readPageWithExamples(page), ['ts']), ...imported]
}

/** Returns the code of each `@example` in a source file's doc comments. */
function examplesOfComments(file: string): string[] {
  const tags = readPage(file).matchAll(/\* @example\b(.*?)\*(?:\/| @)/gs)
  return [...tags].map(([, code = '']) => code.replaceAll(/^ *(\* ?|$)/gm, '').trimStart())
}

/** Yields the path and source of each file needed to compile the examples of a page or source file. */
function* sourceFiles(
  page: string,
  examples: readonly string[],
  context = '',
): Generator<[string, string]> {
  if (examples.length === 0) return
  const provided = topLevelNames(context)
  const specifier = (name: string): string =>
    new RegExp(`\\btype (\\{[^}]*)?\\b${name}\\b`).test(context) ? `type ${name}` : name
  yield [`${page}/context.mts`, `${context}\nexport { ${provided.map(specifier).join()} }`]
  for (const [index, code] of examples.entries()) {
    const file = FILE_NAME.exec(code)?.[1]
    if (file !== undefined) {
      yield [`${page}/${file}`, code]
      continue
    }
    const declared = topLevelNames(code)
    const missing = provided.filter((name) => !declared.includes(name))
    // Put the import at the end of the file, so that line numbers in compiler errors match the
    // original example.
    yield [
      `${page}/example-${index + 1}.mts`,
      `${code}import { ${missing.map(specifier).join()} } from './context.mts'`,
    ]
  }
}

test('user-facing TypeScript examples compile in strict mode', async () => {
  const pages = listPages(
    '*README.md',
    'apps/docs/*.md',
    ':!apps/docs/design',
    ':!apps/docs/internals',
  )
  const thirdParty = pages
    .map(readPage)
    .flatMap(installedBy)
    .filter((name) => !name.startsWith('@coracle/'))
  const cwd = await projectWith([
    ...folders.keys(),
    ...thirdParty,
    '@types/node',
    '@photostructure/sqlite',
    'vitest',
  ])
  const files = new Map([
    ['tsconfig.json', JSON.stringify({ compilerOptions })],
    ['package.json', JSON.stringify({ type: 'module' })],
    ['ambient.d.ts', AMBIENT_MODULES],
    ...pages.flatMap((page) => [...sourceFiles(page, examplesOfPage(page), CONTEXTS.get(page))]),
    ...listPages(...CORE_SOURCES).flatMap((file) => [
      ...sourceFiles(file, examplesOfComments(file), COMMENT_CONTEXT),
    ]),
  ])
  for (const [file, code] of files) {
    await mkdir(dirname(join(cwd, file)), { recursive: true })
    await writeFile(join(cwd, file), code)
  }
  const tsc = join(root, 'node_modules/.bin/tsc')
  const { stdout, status } = spawnSync(tsc, ['--pretty', 'false'], { cwd, encoding: 'utf8' })
  expect(stdout).toBe('')
  expect(status).toBe(0)
})

test(`code blocks in the manual fit in ${MAX_COLUMNS} columns`, () => {
  const tooLong = listPages('README.md', 'packages/*/README.md', 'apps/docs/*.md').flatMap(
    (page) => {
      const text = readPage(page)
      // Mermaid blocks are rendered as diagrams, so their source width does not matter.
      const diagrams = findBlocks(text, ['mermaid'])
      return (
        findBlocks(text)
          .filter((code) => !diagrams.includes(code))
          .flatMap((code) => code.split('\n'))
          // No line continuation works in both PowerShell and POSIX shells, and tests run a unit's command as one line.
          .filter((line) => line.length > MAX_COLUMNS && !/^(npm install |ExecStart=)/.test(line))
          .map((line) => `${page}: ${line}`)
      )
    },
  )
  expect(tooLong).toEqual([])
})
