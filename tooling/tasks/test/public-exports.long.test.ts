import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { findWrongExports } from '../public-exports.js'

const INDEX = 'packages/core/src/index.ts'
const INTERNAL = 'packages/core/src/internal.ts'
let root = ''

async function write(path: string, ...lines: string[]): Promise<void> {
  await mkdir(dirname(join(root, path)), { recursive: true })
  await writeFile(join(root, path), lines.join('\n'))
}

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'coracle-public-exports-'))
  const exports = {
    '.': { '@coracle/source': './src/index.ts' },
    './internal': { '@coracle/source': './src/internal.ts' },
  }
  await write('packages/core/package.json', JSON.stringify({ name: '@coracle/core', exports }))
  for (const group of ['apps', 'tooling']) await mkdir(join(root, group))
  await write(INDEX, 'export {}')
  await write(INTERNAL, 'export {}')
  return () => rm(root, { recursive: true })
})

test.each([
  ['README.md', 'Call `start(options)`.'],
  ['packages/core/README.md', 'Use `start`.'],
  ['apps/docs/guide.md', "```ts\nimport { start as run } from '@coracle/core'\n```"],
  ['apps/demo-kv/src/main.ts', "import * as core from '@coracle/core'\ncore.start()"],
])('%s can show an export', async (path, text) => {
  await write(INDEX, 'export function start() {}')
  await write(path, text)
  expect(findWrongExports(root)).toEqual([])
})

test.each([
  ['README.md', 'To start, run the program.'],
  ['packages/core/CHANGELOG.md', 'Added `start`.'],
  ['apps/docs/api/core.md', 'The generated reference lists `start`.'],
  ['packages/other/src/index.ts', "import { start } from '@coracle/core'"],
])('%s does not show an export with: %s', async (path, text) => {
  await write(INDEX, 'export function start() {}')
  await write(path, text)
  expect(findWrongExports(root)).toEqual([expect.stringContaining('start, but no page shows it')])
})

test('a type is public if a shown declaration mentions it, but not if only an implementation does', async () => {
  await write(
    INDEX,
    'export interface Limits {}',
    'export interface Options { limits: Limits }',
    'export interface InBody {}',
    'export interface InPrivateField {}',
    'export class Server {',
    '  #state: InPrivateField',
    '  start(options: Options): void { let local: InBody }',
    '}',
  )
  await write('README.md', 'Create a `Server`.')
  expect(findWrongExports(root)).toEqual([
    expect.stringContaining('exports InBody,'),
    expect.stringContaining('exports InPrivateField,'),
  ])
})

test('an internal export needs a user, which must not be an example', async () => {
  await write(INTERNAL, 'export const used = 1, unused = 2, shown = 3')
  await write('packages/other/src/index.ts', "import { used } from '@coracle/core/internal'")
  await write('apps/demo-kv/src/main.ts', "import { shown } from '@coracle/core/internal'")
  expect(findWrongExports(root)).toEqual([
    expect.stringContaining('unused, but no other package imports it'),
    expect.stringContaining('shown, but a page or demo imports it'),
  ])
})
