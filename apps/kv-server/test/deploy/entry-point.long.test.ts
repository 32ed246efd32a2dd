/** Tests the container entry point with a `coracle` stub that prints its arguments. */
import { spawnSync } from 'node:child_process'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { COMMANDS } from '../../src/commands.ts'

const ENTRY_POINT = fileURLToPath(new URL('../../deploy/image/coracle-entrypoint', import.meta.url))

beforeEach(({ skip }) => skip(process.platform === 'win32', 'Windows has no POSIX shell'))

async function createStub(): Promise<string> {
  const bin = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rm(bin, { recursive: true }))
  await writeFile(join(bin, 'coracle'), '#!/bin/sh\necho "$@"\n', { mode: 0o700 })
  return bin
}

test("the container does not start an empty server beside the data of Bitnami's image", async () => {
  const bin = await createStub()
  const env = { PATH: bin, ETCD_VOLUME_DIR: bin, ETCD_DATA_DIR: join(bin, 'new') }
  const run = (...args: string[]) => spawnSync(ENTRY_POINT, args, { env, encoding: 'utf8' })
  await mkdir(join(bin, 'data/member'), { recursive: true })
  expect(run()).toMatchObject({ status: 1, stderr: expect.stringContaining('coracle migrate') })
  expect(run('migrate').status).toBe(0)
  await mkdir(join(bin, 'new/raft'), { recursive: true })
  expect(run().status).toBe(0)
})

test('the container entry point forwards its arguments, with or without a leading program name', async () => {
  const bin = await createStub()
  const run = (...args: string[]): string =>
    spawnSync(ENTRY_POINT, args, { env: { PATH: bin }, encoding: 'utf8' }).stdout.trim()
  const words = ['--version', ...COMMANDS.keys()]
  expect(words.map((word) => run(word))).toEqual(words)
  expect(run('coracle', 'get', 'key')).toBe('get key')
})
