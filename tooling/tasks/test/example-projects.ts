/** Temporary projects for compiling and running documentation examples. */
import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { copyFile, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, onTestFinished } from 'vitest'
import { libraries } from '../libraries.js'
import { findBlocks, findInstallLines } from '../markdown.js'
import { readPageWithExamples } from './example-files.ts'

export const root: string = fileURLToPath(new URL('../../..', import.meta.url))
export const folders: ReadonlyMap<string, string> = new Map<string, string>(
  libraries(root).map(({ folder, manifest }) => [manifest.name, join(root, folder)]),
)

export function readPage(page: string): string {
  return readFileSync(join(root, page), 'utf8')
}

/** Returns the package names in a page's install commands, without versions. */
export function installedBy(text: string): readonly string[] {
  return findInstallLines(text)
    .flatMap(({ ours, others }) => [...ours, ...others])
    .map((name) => name.replace(/@\d+$/, ''))
}

/** Creates a temporary project with symlinks to the given workspace and third-party packages. */
export async function projectWith(names: Iterable<string>): Promise<string> {
  const project = await mkdtemp(join(tmpdir(), 'coracle-readme-'))
  onTestFinished(() => rm(project, { recursive: true }))
  for (const name of new Set(names)) {
    const link = join(project, 'node_modules', name)
    const folder = folders.get(name) ?? join(root, 'tooling/tasks/node_modules', name)
    expect(existsSync(folder), `${name} is a dependency of tooling/tasks`).toBe(true)
    await mkdir(dirname(link), { recursive: true })
    await symlink(folder, link, 'junction')
  }
  return project
}

/**
 * Compiles the modules of some pages in a new project. A module is a linked example file, or a code
 * block that starts with `// NAME.mts`. `replacements` maps the name of a module to the name of
 * another one that takes its place.
 */
export async function compileModules(
  pages: readonly string[],
  replacements: Readonly<Record<string, string>> = {},
): Promise<string> {
  const text = pages.map(readPageWithExamples).join('\n')
  const cwd = await projectWith([...installedBy(text), '@types/node'])
  const files = new Set<string>()
  for (const code of findBlocks(text, ['ts'])) {
    const [, file = ''] = /^\/\/ ([\w-]+\.mts)\n/.exec(code) ?? []
    files.add(file)
    await writeFile(join(cwd, file), code)
  }
  for (const [file, replacement] of Object.entries(replacements))
    await copyFile(join(cwd, replacement), join(cwd, file))
  const flags = '--strict --module nodenext --target es2022 --types node'.split(' ')
  const args = [...flags, '--rewriteRelativeImportExtensions', ...files]
  await promisify(execFile)(join(root, 'node_modules/.bin/tsc'), args, { cwd })
  return cwd
}

/** Reads the pages whose modules a page imports. It links to them with the module's file name. */
export function readImportedPages(page: string): string[] {
  const links = readPage(page).matchAll(/\[`[\w-]+\.mts`\]\(([^)#]+\.md)/g)
  return [...links].map(([, target = '']) =>
    readPageWithExamples(posix.join(posix.dirname(page), target)),
  )
}
