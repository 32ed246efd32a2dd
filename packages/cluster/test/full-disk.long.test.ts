import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { LogEvent } from '../src/index.ts'
import { COMMAND, startInRealTime } from './support.ts'

vi.mock('node:fs/promises', { spy: true })

/** Starts a member and triggers a snapshot whose `open` call fails with the given error code. */
async function startWithout(code: string) {
  const location = await mkdtemp(join(tmpdir(), 'coracle-cluster-'))
  onTestFinished(() => rm(location, { recursive: true }))
  const events: LogEvent[] = []
  const member = await startInRealTime({ location, log: (event) => events.push(event) })
  await member.node.propose(COMMAND)
  vi.mocked(open).mockRejectedValue(Object.assign(new Error(code), { code }))
  onTestFinished(() => void vi.mocked(open).mockReset())
  const snapshot = member.node.snapshot()
  await Promise.race([snapshot, until(() => member.health().warnings.length > 0)])
  return { member, events, snapshot }
}

test.each([
  ['ENOSPC', 'the disk is full'],
  ['EMFILE', 'the process has run out of file descriptors'],
])('a member logs an %s error and resumes once the file system recovers', async (code, warning) => {
  const { member, events, snapshot } = await startWithout(code)
  expect(member.health().warnings).toEqual([warning])
  expect(member.health().isReady).toBe(code === 'EMFILE')
  await member.node.read()
  vi.mocked(open).mockReset()
  await snapshot
  expect(member.health().warnings).toEqual([])
  expect(events.slice(-2)).toMatchObject([
    { level: 'error', type: 'shortage' },
    { level: 'info', type: 'shortage-ended' },
  ])
})

test('a member can close while its disk is full', async () => {
  const { member, snapshot } = await startWithout('ENOSPC')
  await Promise.allSettled([snapshot, member.close()])
  expect(await member.stopped).toBeNull()
})
