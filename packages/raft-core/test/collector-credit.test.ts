import { spawnSync } from 'node:child_process'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { freeBuffer } from '../src/platform/collector-credit.ts'

/** Node 20 lacks `transfer`, so it frees nothing, and takes no credit. */
const canTransfer = 'transfer' in ArrayBuffer.prototype
const LOADER = new URL('../../../tooling/vitest/typescript-loader.mjs', import.meta.url).href
const MODULE = new URL('../src/platform/collector-credit.ts', import.meta.url).href

test('only a large array that has its buffer to itself is freed', () => {
  const arrays = [new Uint8Array(65_536), new Uint8Array(65_536).subarray(1), new Uint8Array(100)]
  for (const array of arrays) freeBuffer(array)
  expect(arrays.map(({ length }) => length)).toEqual([canTransfer ? 0 : 65_536, 65_535, 100])
})

/** Returns the credit in MiB after each step. It runs in a new process, which has no other buffers. */
function creditAfter(steps: readonly string[]): number[] {
  const script = `
    import { mock } from 'node:test'
    mock.timers.enable({ apis: ['setTimeout'] })
    const { declineCredit, noteBuffers, noteCommands } = await import(${JSON.stringify(MODULE)})
    const { getHeapStatistics } = await import('node:v8')
    const kept = []
    const load = (batches, count, bytes) => {
      const batch = Array(count).fill({ data: { length: bytes } })
      for (let left = batches; left > 0; left--) noteCommands(batch)
    }
    gc(), gc()
    const before = getHeapStatistics().external_memory
    const credit = () => Math.round((getHeapStatistics().external_memory - before) / 2 ** 20) - kept.length
    console.log(JSON.stringify([${steps.map((step) => `(${step}, credit() + 0)`).join()}]))`
  const flags = [
    '--import',
    LOADER,
    '--expose-gc',
    '--input-type=module',
    '--no-warnings',
    '-e',
    script,
  ]
  const { stdout, stderr } = spawnSync(process.execPath, flags, { encoding: 'utf8' })
  expect(stderr).toBe('')
  return JSON.parse(stdout) as number[]
}

test('a credit is taken under load, used up by buffers, and released when idle', LONG, () => {
  const steps = [
    'load(1, 64, 65_536)',
    'load(1, 64, 65_536)',
    'kept.push(...Array.from({ length: 10 }, () => new Uint8Array(2 ** 20 + 4_096))), noteBuffers(2 ** 20)',
    'mock.timers.tick(10_000)',
    'mock.timers.tick(10_000)',
  ]
  expect(creditAfter(steps)).toEqual(canTransfer ? [0, 64, 54, 54, 0] : [0, 0, 0, 0, 0])
})

test.each([
  ['small commands', 'load(100, 1_000, 1_000)', 0],
  ['single commands', 'load(1_000, 1, 65_536)', 0],
  ['small batches', 'load(100, 64, 4_096)', 32],
  ['other buffers', 'noteBuffers(2 ** 30)', 0],
  ['flags of its own', 'declineCredit(), load(9, 64, 65_536)', 0],
  ['no free descriptor', 'process.memoryUsage.rss = () => null.fails, load(9, 64, 65_536)', 0],
  ['a low memory limit', 'process.constrainedMemory = () => 2 ** 28, load(9, 64, 65_536)', 0],
])('with %s, the credit is smaller', LONG, (_, step, mebibytes) => {
  expect(creditAfter([step])).toEqual([canTransfer ? mebibytes : 0])
})
