/**
 * Fails a quick test file in CI if one of Coracle's warnings is printed while it runs. On other
 * platforms, a warning can be legitimate, and Node's own warnings depend on its version.
 */
import { afterAll, TestRunner } from 'vitest'

/** A slow or busy machine can cause these warnings in any test. */
const MACHINE_CODES = new Set(['APPLY_STALLED', 'LOW_MEMORY', 'SLOW_WRITES', 'WRITE_STALLED'])
const messages = []

function collect({ name, code, message }) {
  if (name === 'CoracleWarning' && !MACHINE_CODES.has(code)) messages.push(message)
}

export function failOnWarnings() {
  if (!process.env.CORACLE_ALL_TESTS || TestRunner.matchesTags(['long'])) return
  if (!process.listeners('warning').includes(collect)) process.on('warning', collect)
  afterAll(() => {
    if (messages.length > 0)
      throw new Error(`use captureWarnings for these warnings:\n${messages.splice(0).join('\n')}`)
  })
}
