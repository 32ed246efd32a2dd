import { Worker } from 'node:worker_threads'
import { describe, expect, onTestFinished, test } from 'vitest'
import { runSeed } from '../src/run-seed.ts'

const LONG = { timeoutMs: 60_000, threads: 1 }
const SHORT = { timeoutMs: 1, threads: 1 }

/** Starts a worker that runs the given code for each seed. */
function thread(code: string): Worker {
  const source = `const { parentPort } = require('node:worker_threads')
parentPort.on('message', (seed) => { ${code} })`
  const worker = new Worker(source, { eval: true })
  onTestFinished(async () => {
    await worker.terminate()
  })
  return worker
}

describe('runSeed', () => {
  test('returns a report for each seed', async () => {
    const worker = thread('parentPort.postMessage({ seed })')
    expect(await runSeed(worker, 7, LONG)).toEqual({ seed: 7 })
    expect(await runSeed(worker, 8, LONG)).toEqual({ seed: 8 })
    for (const event of ['message', 'error', 'exit']) expect(worker.listenerCount(event)).toBe(0)
  })

  test.each([
    ['throws', 'throw new Error("broken")', LONG, 'no crash'],
    ['exits', 'process.exit(3)', LONG, 'no crash'],
    ['does not respond', '', SHORT, 'termination'],
    ['loops forever', 'for (;;);', SHORT, 'termination'],
  ])('rejects if the worker %s', async (_, code, limits, rule) => {
    await expect(runSeed(thread(code), 7, limits)).rejects.toMatchObject({
      message: 'the simulation of seed 7 failed',
      rule,
    })
  })
})
