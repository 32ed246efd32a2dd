import { expect, test } from 'vitest'
import { resolveOptions } from '../src/options.ts'
import { textOf } from './support/files.ts'

declare global {
  interface ImportMeta {
    /** Provided by Vite. Returns an object keyed by the matching file paths. */
    glob(pattern: string): Record<string, unknown>
  }
}

const UNITS: Record<string, number> = { KiB: 1 << 10, MiB: 1 << 20 }

function valueOf(words: string): number | boolean | string {
  if (words === 'true' || words === 'false') return words === 'true'
  if (/^[a-z]+$/.test(words)) return words
  const [number, unit] = words.split(' ')
  return Number(number) * (unit === undefined ? 1 : (UNITS[unit] as number))
}

test('options.md lists every option and its default', async () => {
  const page = await textOf('../../apps/docs/core/options.md')
  const tuning = page.slice(page.indexOf('## Common tuning options'))
  const rows = [...tuning.matchAll(/^\| `(\w+)` \| ([^|]+) \|/gm)]
  const table = Object.fromEntries(rows.map(([, name, words]) => [name, valueOf(words!.trim())]))
  expect(table).toEqual(resolveOptions({}))
})

test('README.md lists every error code', async () => {
  const readme = await textOf('README.md')
  const errors = await textOf('src/errors.ts')
  const codes = [...errors.matchAll(/[=|] '([A-Z_]+)'/g)].map(([, code]) => code)
  expect(codes.length).toBeGreaterThan(5)
  for (const code of codes) expect(readme).toContain(`\`${code}\``)
})

test('the docs list every file in the protocol, node, shared-transport and transport directories', async () => {
  const page =
    (await textOf('../../apps/docs/internals/architecture.md')) + (await textOf('src/README.md'))
  const files = Object.keys(
    import.meta.glob('../src/{protocol,node,shared-transport,transport}/**/*.ts'),
  ).map((path) => path.split('/').at(-1))
  expect(files.length).toBeGreaterThan(40)
  for (const file of files) expect(page).toContain(`\`${file}\``)
  // Ignore file names inside links. They refer to other packages, and the documentation link test
  // checks them.
  const unlinked = page.replaceAll(/\[`[^`]+`\]\([^)]+\)/g, '')
  const named = [...unlinked.matchAll(/`([a-z-]+\.ts)`/g)].map(([, file]) => file)
  expect(named.filter((file) => !files.includes(file))).toEqual([])
})
