/** Restoring a backup must not lead to two clusters, or to an empty one. */
import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { recoverMember, restoreBackup } from '../../src/index.ts'
import { closeAll, startAll } from '../machines.ts'
import { withDelay, withDns } from '../networks.ts'
import { count, crashAll, sleep, startFive, warns, wipeAll } from './support.ts'

test('wiped members keep waiting for a survivor that is then restored from a backup', async () => {
  const { a, b, c, d, e, network } = await startFive()
  const backup = await buffer(a.member.backup())
  await crashAll([a, b, c, e])
  wipeAll([a, b, c])
  const founders = startAll([a, b, c])
  await sleep(10_000)
  await crashAll([d])
  d.wipe()
  await restoreBackup(backup, { storage: d.open() })
  let delayMs = 1
  const restored = d.start({ network: withDelay(network, () => delayMs) })
  await sleep(1_000)
  delayMs = 20_000
  await sleep(18_000)
  delayMs = 1
  await Promise.all([founders, restored])
  expect(await count(a)).toBe(21)
})

test('a cluster restored from a backup stays ready when a member of the old cluster contacts it', async () => {
  const { a, b, c, d, e } = await startFive()
  const backup = await buffer(a.member.backup())
  for (let calls = 0; calls < 20; calls += 1) await count(a)
  await closeAll([a, b, c, d, e])
  wipeAll([a, b, c])
  await recoverMember({ storage: d.open() })
  await restoreBackup(backup, { storage: a.open() })
  await startAll([a, b, c])
  await expect(d.start()).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
  const warnings = [expect.stringMatching(/^d lists this member/)]
  expect(b.member.health()).toMatchObject({ isReady: true, warnings })
  d.wipe()
  await d.start()
  expect(b.member.health().warnings).toEqual([])
})

test('a restored member that has seen the original cluster starts only after a restart', async () => {
  const { a, b, c, d, e } = await startFive()
  const backup = await buffer(a.member.backup())
  for (const founder of [a, b, c]) {
    await founder.member.close()
    founder.wipe()
  }
  await restoreBackup(backup, { storage: a.open() })
  const kill = a.startWaiting()
  await warns(
    a,
    / to stop, because another cluster is running .* stop all of [b-e](, [b-e])+, then move/,
  )
  await closeAll([d, e])
  const others = startAll([b, c])
  await sleep(30_000)
  await kill()
  await Promise.all([a.start(), others])
  expect(await count(b)).toBe(21)
})

test('two members restored from the same backup both report a cluster conflict', async () => {
  const { a, b, c, d, e } = await startFive()
  const backup = await buffer(a.member.backup())
  await closeAll([a, b, c, d, e])
  wipeAll([a, b, c, d, e])
  for (const machine of [d, e]) await restoreBackup(backup, { storage: machine.open() })
  const starts = [a, b, c, d, e].map((machine) => machine.start())
  await Promise.race([
    Promise.all([warns(d, /waiting for e to stop/), warns(e, /waiting for d to stop/)]),
    ...starts,
  ])
  expect([d, e].map(({ member }) => member.health().isReady)).toEqual([false, false])
})

test('wiped members join a restored member that made contact before DNS dropped it', async () => {
  const { a, b, c, d, e, network } = await startFive()
  const backup = await buffer(a.member.backup())
  await crashAll([a, b, c, d, e])
  wipeAll([a, b, c, d])
  await restoreBackup(backup, { storage: d.open() })
  let found = ['a', 'b', 'c', 'd']
  const options = { join: ['service'], network: withDns(network, () => found) }
  const starts = [d.start({ ...options, founders: [] }), startAll([a, b, c], options)]
  await sleep(1_500)
  found = []
  await Promise.all(starts)
  expect(await count(a)).toBe(21)
})

test('wiped members keep waiting for a restored survivor when a second survivor is wiped', async () => {
  const { a, b, c, d, e, network } = await startFive()
  const backup = await buffer(a.member.backup())
  await crashAll([a, b, c])
  wipeAll([a, b, c])
  const founders = startAll([a, b, c])
  await sleep(10_000)
  await crashAll([d, e])
  wipeAll([d, e])
  await restoreBackup(backup, { storage: d.open() })
  let delayMs = 1
  const restored = d.start({ network: withDelay(network, () => delayMs) })
  await sleep(1_000)
  delayMs = 20_000
  await sleep(5_000)
  const wiped = e.start()
  await sleep(13_000)
  delayMs = 1
  await Promise.all([founders, restored, wiped])
  expect(await count(a)).toBe(21)
})
