/** Tests the output of `pnpm vendor` and `pnpm release`. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isInstalled } from '@coracle/tooling-test-support'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { listFiles, writeManifest } from '../packing/archive.js'
import { commitToBranch, git } from '../packing/branch.js'
import { removeUnreachableDeclarations } from '../packing/declarations.js'
import { writeStandalone } from '../packing/standalone.js'
import { addToVendor } from '../packing/vendor-folder.js'

let scratch: string
let project: string
beforeEach(() => {
  scratch = mkdtempSync(join(tmpdir(), 'coracle-packing-'))
  project = join(scratch, 'project')
  // Simulate a machine with no git identity configured.
  vi.stubEnv('GIT_CONFIG_GLOBAL', join(scratch, 'gitconfig'))
  vi.stubEnv('GIT_CONFIG_NOSYSTEM', '1')
  for (const name of ['AUTHOR_NAME', 'AUTHOR_EMAIL', 'COMMITTER_NAME', 'COMMITTER_EMAIL'])
    vi.stubEnv(`GIT_${name}`, undefined)
  git(['init', '--quiet', project])
  inProject('config', 'user.useConfigOnly', 'true')
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(scratch, { recursive: true, force: true })
})

function inProject(...args: string[]): string {
  return git(['-C', project, ...args])
}

function packedLibrary(code = 'export {}'): string {
  const content = join(mkdtempSync(join(scratch, 'packed-')), 'package')
  mkdirSync(content)
  writeFileSync(join(content, 'package.json'), '{ "name": "@coracle/tables", "version": "1.0.0" }')
  writeFileSync(join(content, 'index.js'), code)
  return content
}

describe.runIf(isInstalled('pnpm'))('a vendored tarball', () => {
  async function vendored(content: string): Promise<{ file: string; bytes: Buffer }> {
    const vendor = mkdtempSync(join(scratch, 'vendor-'))
    const file = await addToVendor(content, vendor)
    return { file, bytes: readFileSync(join(vendor, file)) }
  }

  test('is reproducible regardless of file timestamps', async () => {
    const earlier = packedLibrary()
    utimesSync(join(earlier, 'index.js'), 86_400, 86_400)
    expect(await vendored(packedLibrary())).toEqual(await vendored(earlier))
  })

  test('gets a new name when its content changes', async () => {
    const { file } = await vendored(packedLibrary())
    expect((await vendored(packedLibrary('export const a = 1'))).file).not.toBe(file)
  })

  test('is tracked by git even if the project ignores *.tgz', async () => {
    writeFileSync(join(project, '.gitignore'), '*.tgz\n')
    const file = await addToVendor(packedLibrary(), join(project, 'vendor'))
    inProject('add', '--all')
    expect(inProject('ls-files', '*.tgz')).toBe(`vendor/${file}`)
  })

  test('is added without overwriting an existing .gitignore', async () => {
    writeFileSync(join(project, '.gitignore'), '*\n')
    await addToVendor(packedLibrary(), project)
    expect(readFileSync(join(project, '.gitignore'), 'utf8')).toBe('*\n')
  })
})

test.each([
  [`export { a } from '%'`, true],
  [`/** @deprecated */ a, } from '%'`, true],
  [` */ a, } from '%'`, true],
  [`/** import { a } from '%' */`, false],
  [` * import { a } from '%'`, false],
  [`// import { a } from '%'`, false],
])('a standalone library redirects only the imports outside comments: %s', (line, isCode) => {
  const [content, core, target] = [packedLibrary(), packedLibrary(), join(scratch, 'standalone')]
  const exports = { '.': { default: './dist/index.js' } }
  writeFileSync(join(core, 'package.json'), JSON.stringify({ name: '@coracle/core', exports }))
  writeFileSync(join(content, 'package.json'), '{ "name": "@coracle/tables", "files": [] }')
  mkdirSync(join(content, 'dist'))
  writeFileSync(join(content, 'dist/index.js'), line.replace('%', '@coracle/core'))
  writeStandalone(content, { needed: [core], target })
  expect(readFileSync(join(target, 'dist/index.js'), 'utf8')).toBe(
    line.replace('%', isCode ? '../bundled/core/dist/index.js' : '@coracle/core'),
  )
})

test('a library keeps only the declarations that its entry points reach', () => {
  const content = packedLibrary()
  const exports = { '.': { types: './dist/index.d.ts' }, './b': { types: './dist/b/index.d.ts' } }
  writeManifest(content, { exports })
  const kept = {
    'index.d.ts': `export * from './a.ts'; export * from '@coracle/core' // from './unused.ts'`,
    'a.d.ts': `import type { C } from './index.ts'`,
    'b/index.d.ts': `export type B = import('../c.js').C`,
    'c.d.ts': '',
  }
  mkdirSync(join(content, 'dist/b'), { recursive: true })
  for (const [file, text] of Object.entries({ ...kept, 'unused.d.ts': `import './a.ts'` })) {
    writeFileSync(join(content, 'dist', file), text)
    writeFileSync(join(content, 'dist', `${file}.map`), '')
  }
  removeUnreachableDeclarations(content)
  const expected = Object.keys(kept).flatMap((file) => [file, `${file}.map`])
  expect(listFiles(join(content, 'dist'))).toEqual(expected.sort())
})

describe('a release commit', () => {
  function releaseAuthor(): string {
    const repository = join(project, '.git')
    const branch = commitToBranch(packedLibrary(), { repository, message: 'Release' })
    return inProject('log', '--format=%an', branch)
  }

  test('uses a fallback author if no git identity is configured', () => {
    expect(releaseAuthor()).toBe('pnpm release')
  })

  test('uses the configured git identity', () => {
    inProject('config', 'user.name', 'Trial')
    inProject('config', 'user.email', 'trial@example.invalid')
    expect(releaseAuthor()).toBe('Trial')
  })
})
