import { expect, test } from 'vitest'
import { failEachStep } from '../fail-each-step.ts'

test.each([
  ['error', ['b failed', 'ab failed', 'a failed', 'ab failed', 'ab done']],
  ['crash', [' failed', 'a failed', 'ab done']],
] as const)('each step of a procedure fails once (%s)', async (fault, expected) => {
  const outcomes: string[] = []
  await failEachStep(fault, async (steps) => {
    let written = ''
    const disk = steps.intercept({ write: async (data: string) => (written += data) }, ['write'])
    const isDone = await steps.run(() => disk.write('a').finally(() => disk.write('b')))
    outcomes.push(await disk.write(isDone ? ' done' : ' failed'))
  })
  expect(outcomes).toEqual(expected)
})

test('a violated invariant names the step', async () => {
  const testing = failEachStep('crash', async (steps) => {
    expect(await steps.run(async () => steps.before('rename'))).toBe(true)
  })
  await expect(testing).rejects.toThrow('crash at step 1: rename')
})

test.each([
  ['no steps', () => Promise.resolve()],
  ['no fault', () => Promise.reject(new Error('bug'))],
])('a procedure that tests nothing is reported: %s', async (message, procedure) => {
  const testing = failEachStep('error', async (steps) => void (await steps.run(procedure)))
  await expect(testing).rejects.toThrow(message)
})
