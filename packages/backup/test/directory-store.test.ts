import fs from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { expect, onTestFinished, test, vi } from 'vitest'
import { directoryStore } from '../src/store/directory.ts'

test("a write does not delete a concurrent write's file if the clock is ahead", async () => {
  const root = await mkdtemp(join(tmpdir(), 'directory-store-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 86_400_000)
  onTestFinished(() => now.mockRestore())
  using store = directoryStore(root)
  const { signal } = new AbortController()
  async function* interleaved(): AsyncGenerator<Uint8Array> {
    yield Uint8Array.of(1)
    await store.write('second', [Uint8Array.of(2)], signal)
    yield Uint8Array.of(3)
  }
  expect(await store.write('first', interleaved(), signal)).toBe(2)
})

test('a read whose signal has already aborted opens no file', async () => {
  const open = vi.spyOn(fs, 'open')
  onTestFinished(() => open.mockRestore())
  using store = directoryStore(import.meta.dirname)
  await buffer(store.read('support.ts', new AbortController().signal))
  expect(open).toHaveBeenCalledOnce()
  await expect(buffer(store.read('support.ts', AbortSignal.abort()))).rejects.toThrow('aborted')
  expect(open).toHaveBeenCalledOnce()
})
