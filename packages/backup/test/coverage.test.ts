import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually } from '@coracle/tooling-test-support'
import { expect, test, vi } from 'vitest'
import { openBackup, planPutBack, verifyBackups } from '../src/index.ts'
import {
  fetchStatus,
  findFile,
  listFiles,
  newBackedUp,
  newRestored,
  newAgent,
  shiftableClock,
  saved,
  untilIdle,
} from './support.ts'

test('an in-place restore requires allowStale if the backup ends before the requested time', async () => {
  const { client, to: from, agent } = await newBackedUp()
  await agent.close()
  await client.put('k/unsaved', '')
  await using state = await openBackup({ from, at: new Date(Date.now() + 1_000) })
  expect(state.warnings).toEqual([expect.stringContaining('only known to be complete')])
  await expect(planPutBack(client, state, { prefix: 'k/' })).rejects.toMatchObject({
    code: 'NOT_FOUND',
    lastWhole: state.moment,
  })
  expect(
    (await planPutBack(client, state, { prefix: 'k/', allowStale: true })).changes,
  ).toHaveLength(1)
})

test('the backup of an idle cluster is not reported as stale', async () => {
  const { client, to: from } = await newBackedUp({ verifyIntervalMs: 50 })
  await untilIdle(client, () => listFiles(from))
  const at = new Date()
  await eventually(async () => {
    await using state = await openBackup({ from, at })
    expect(state).toMatchObject({ warnings: [], mayBeStale: false })
  })
})

test('restore and verify report missing files at the end of a timeline', async () => {
  const { client, to: from, agent } = await newBackedUp()
  const lost = await findFile(from, await saved(client))
  await agent.close()
  for (const name of await listFiles(from)) if (name >= lost) await rm(join(from, name))
  await using state = await openBackup({ from })
  expect(state.warnings).toEqual([expect.stringContaining('the last files')])
  expect((await verifyBackups({ from })).problems).toEqual(state.warnings)
})

test('verify reports a backup that is older than maxAgeMs', async () => {
  const { to: from, agent } = await newBackedUp()
  await agent.close()
  const options = { from, maxAgeMs: 3_600_000 }
  expect((await verifyBackups(options)).problems).toEqual([])
  const later = Date.now() + 2 * options.maxAgeMs
  using _ = vi.spyOn(Date, 'now').mockReturnValue(later)
  expect((await verifyBackups(options)).problems).toEqual([expect.stringContaining('too old')])
})

test('sets mayBeStale if the agent was stalled at the requested time', async () => {
  const shiftClock = shiftableClock()
  const { client, to: from } = await newBackedUp()
  await untilIdle(client, () => listFiles(from))
  const leases = await client.leases.list()
  const resume = await new Promise<() => void>((stalled) =>
    vi
      .spyOn(client.leases, 'list')
      .mockImplementationOnce(() => new Promise((resolve) => stalled(() => resolve(leases)))),
  )
  const at = new Date(Date.now() + 300_000)
  shiftClock(600_000)
  await saved(client).finally(resume)
  await using state = await openBackup({ from, at })
  expect(state.mayBeStale).toBe(true)
})

test('restore and verify report that the newest timeline has lost all its files', async () => {
  const { to: from, agent } = await newBackedUp()
  await agent.close()
  const restored = await newRestored({ from })
  const nextAgent = await newAgent(restored, { to: from })
  await saved(restored)
  await nextAgent.close()
  const lost = (await fetchStatus(restored))!.timeline!
  for (const name of await listFiles(from)) if (name.startsWith(lost)) await rm(join(from, name))
  await using state = await openBackup({ from })
  expect(state).toMatchObject({ mayBeStale: true, warnings: [expect.stringContaining(lost)] })
  expect((await verifyBackups({ from })).problems).toEqual(state.warnings)
})
