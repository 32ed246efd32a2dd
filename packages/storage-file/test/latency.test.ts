import { expect, onTestFinished, test, vi } from 'vitest'
import { fileStateFiles } from '../src/index.ts'
import { testDirectory } from './support.ts'

const directory = testDirectory()

/** Opens state files with a fake clock and disk read counter. `read` reports where the read ran. */
async function timedFiles() {
  const files = fileStateFiles({ location: directory.data })
  await files.write('a', oneByte())
  const usage = process.resourceUsage()
  let nowMs = 0
  let stepMs = 0
  vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += stepMs))
  vi.spyOn(process, 'resourceUsage').mockReturnValue(usage)
  onTestFinished(() => void vi.restoreAllMocks())
  async function read(latencyMs: number, diskReads = 0): Promise<string> {
    stepMs = latencyMs
    usage.fsRead += diskReads
    const bytes = files.read('a', 0, 1)
    await bytes
    return bytes instanceof Promise ? 'thread pool' : 'event loop'
  }
  async function readFromCache(): Promise<void> {
    for (let i = 0; i < 200; i++) expect(await read(0.05)).toBe('event loop')
  }
  await readFromCache()
  return { read, readFromCache, [Symbol.asyncDispose]: () => files[Symbol.asyncDispose]() }
}

async function* oneByte(): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(1)
}

test('reads stay on the event loop after repeated process pauses', async () => {
  await using files = await timedFiles()
  for (let pause = 0; pause < 3; pause++) {
    expect(await files.read(70)).toBe('event loop')
    await files.readFromCache()
  }
})

test('an earlier disk read does not make a process pause count as a disk stall', async () => {
  await using files = await timedFiles()
  await files.read(0.05, 1)
  await files.readFromCache()
  await files.read(70)
  expect(await files.read(0.05)).toBe('event loop')
})

test('a single slow disk read moves reads to the thread pool', async () => {
  await using files = await timedFiles()
  await files.read(70, 1)
  expect(await files.read(0.05)).toBe('thread pool')
})

test('repeated stalls move reads to the thread pool even if disk reads are not counted', async () => {
  await using files = await timedFiles()
  for (const latencyMs of [70, 0.05, 0.05, 0.05, 70]) await files.read(latencyMs)
  expect(await files.read(0.05)).toBe('thread pool')
})
