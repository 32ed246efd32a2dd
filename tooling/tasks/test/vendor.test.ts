import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ROOT } from '@coracle/tooling-vitest/workspace'
import { expect, onTestFinished, test } from 'vitest'
import { publicPackages } from '../libraries.js'
import { withOwnPeers } from '../packing/dependencies.js'
import { vendorPackages } from '../packing/vendor-project.js'

const CORE = '@coracle/raft-core'
const LEVEL = '@coracle/storage-level'
const MEMORY = '@coracle/storage-memory'
const OLD = 'file:vendor/coracle-old.tgz'
const NEW = 'file:./vendor/coracle-new.tgz'

async function vendor(manifest: object | string, ...requested: string[]) {
  const directory = mkdtempSync(join(tmpdir(), 'coracle-vendor-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const path = join(directory, 'package.json')
  writeFileSync(path, typeof manifest === 'string' ? manifest : JSON.stringify(manifest))
  const pack = (names: string[]) => names.map(() => 'coracle-new.tgz')
  const packages = publicPackages(ROOT)
  const { specifiers } = await vendorPackages(directory, { packages, requested, pack })
  return { specifiers, text: readFileSync(path, 'utf8') }
}

test('a first installation lists each needed package once, and leaves package.json unchanged', async () => {
  expect(await vendor('{ }', LEVEL, MEMORY)).toEqual({
    specifiers: [LEVEL, MEMORY, CORE].map((name) => `${name}@${NEW}`),
    text: '{ }',
  })
})

test('adding a package upgrades the others, which stay production dependencies', async () => {
  const { specifiers, text } = await vendor({ dependencies: { [LEVEL]: OLD, zod: '4' } }, MEMORY)
  expect(specifiers).toEqual([`${MEMORY}@${NEW}`])
  expect(JSON.parse(text)).toEqual({ dependencies: { [LEVEL]: NEW, [CORE]: NEW, zod: '4' } })
})

test('a development dependency moves to production if a new package needs it', async () => {
  const { text } = await vendor({ devDependencies: { [MEMORY]: NEW, [CORE]: NEW } }, LEVEL)
  expect(JSON.parse(text)).toEqual({
    dependencies: { [CORE]: NEW },
    devDependencies: { [MEMORY]: NEW },
  })
})

test('upgrading a development dependency adds nothing to production', async () => {
  const { text } = await vendor({ devDependencies: { [MEMORY]: OLD } }, MEMORY)
  expect(JSON.parse(text)).toEqual({ devDependencies: { [MEMORY]: NEW, [CORE]: NEW } })
})

test('package.json keeps its indentation and line endings', async () => {
  const before = `{\r\n\t"dependencies": {\r\n\t\t"${CORE}": "${OLD}"\r\n\t}\r\n}\r\n`
  expect((await vendor(`\uFEFF${before}`, CORE)).text).toBe(before.replace(OLD, NEW))
})

test('an invalid package.json is reported', async () => {
  await expect(vendor('{,}', CORE)).rejects.toThrow('package.json is not valid JSON')
})

test('a vendored package requires no Coracle package from a registry', () => {
  expect(withOwnPeers({ dependencies: { [CORE]: '^1', zod: '4' } })).toEqual({
    dependencies: { zod: '4' },
    peerDependencies: { [CORE]: '*' },
    peerDependenciesMeta: { [CORE]: { optional: true } },
  })
})
