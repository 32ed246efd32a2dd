import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { generate } from '../generator/generate.js'

test('the generated files match the output of `pnpm schema`', async () => {
  const files = await generate()
  expect(files.map(([path]) => path)).toHaveLength(3)
  for (const [path, text] of files) {
    const committed = new URL(`../${path}`, import.meta.url)
    // Assert on a boolean, because printing a diff of such large files takes minutes.
    expect(readFileSync(committed, 'utf8') === text, `${path}: run \`pnpm schema\``).toBe(true)
  }
})
