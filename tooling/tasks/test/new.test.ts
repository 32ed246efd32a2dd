import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { createPackage } from '../generator/new.js'

let root = ''
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'coracle-new-'))
})
afterEach(() => rmSync(root, { recursive: true }))

const places = [
  ['storage', 'segmented-log', 'packages/storage-segmented-log', 'segmentedLogStorage('],
  ['transport', 'quic', 'packages/transport-quic', 'quicTransport('],
  ['state-machine', 'queue', 'packages/queue-state-machine', 'queueStateMachine('],
  ['app', 'demo-locks', 'apps/demo-locks', 'run('],
] as const

test.each(places)('"pnpm new %s %s" creates the directory %s', (kind, name, folder, factory) => {
  expect(createPackage(root, kind, name)).toBe(folder)
  const files = readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
    .filter((file) => file.isFile())
    .map((file) => join(file.parentPath, file.name))
  const text = files.map((file) => readFileSync(file, 'utf8')).join('\n')
  expect(text).toContain(`"name": "@coracle/${folder.split('/')[1]}"`)
  expect(text).toContain(`export ${kind === 'app' ? 'async function* ' : 'function '}${factory}`)
  for (const script of ['build', 'test', 'lint', 'typecheck'])
    expect(text).toContain(`"${script}": `)
  expect(text).not.toMatch(/\{\{|undefined/)
  expect(files.filter((file) => file.endsWith('.test.ts'))).toHaveLength(1)
})

test('an existing package is not overwritten', () => {
  createPackage(root, 'storage', 'redis')
  expect(() => createPackage(root, 'storage', 'redis')).toThrow('exists already')
})

test.each(['', 'Redis', '../redis', 'redis-', '9p'])(
  'rejects the invalid package name %j',
  (name) => {
    expect(() => createPackage(root, 'storage', name)).toThrow('lower-case words')
  },
)
