/** Members that lost their data must not bootstrap an empty cluster while a survivor has data. */
import { expect, test } from 'vitest'
import { recoverMember } from '../../src/index.ts'
import { closeAll, startAll } from '../machines.ts'
import { withBlackHoles, withDelay, withDns } from '../networks.ts'
import { count, countBootstraps, crashAll, sleep, startFive, wipeAll } from './support.ts'

/** Stops a five-member cluster, wipes its initial members, and recovers d without starting it. */
async function recoverSurvivor() {
  const five = await startFive()
  const { a, b, c, d, e } = five
  await closeAll([a, b, c, d, e])
  wipeAll([a, b, c])
  await recoverMember({ storage: d.open() })
  return five
}

test('a newly bootstrapped cluster fails its readiness check if a recovered member of the old cluster contacts it', async () => {
  const { a, b, c, d } = await recoverSurvivor()
  await startAll([a, b, c])
  for (let calls = 0; calls < 50; calls += 1) await count(a)
  await expect(d.start()).rejects.toThrow(/stop all of a, b, c, then move .* before them/)
  expect(a.warnings).toMatch(
    /has recovered data from another cluster. This cluster was bootstrapped empty/,
  )
  expect([a, b, c].map(({ member }) => member.health().isReady)).toEqual([false, false, false])

  await closeAll([a, b, c])
  wipeAll([a, b, c])
  await startAll([d, a, b, c])
  expect(await count(a)).toBe(21)
})

test('wiped members wait for the recovered member instead of bootstrapping a new cluster', async () => {
  const { a, b, c, d, e } = await startFive()
  await closeAll([a, b, c, d, e])
  await recoverMember({ storage: d.open() })
  const storage = d.open()
  wipeAll([b, c, d, e])
  const others = startAll([b, c, d, e])
  await sleep(10_000)
  await Promise.all([a.start({ storage }), others])
  expect(await count(d)).toBe(21)
})

test('initial members with empty disks join a recovered member instead of bootstrapping', async () => {
  const { a, b, c, d, network } = await recoverSurvivor()
  const recovered = d.start({ network: withBlackHoles(network) })
  await sleep(100)
  await Promise.all([recovered, startAll([a, b, c])])
  expect(await count(a)).toBe(21)
})

test('wiped members keep waiting for a recovered member whose startup checks are slow', async () => {
  const { a, b, c, d, network } = await recoverSurvivor()
  let delayMs = 1
  const starts = [d.start({ network: withDelay(network, () => delayMs) }), startAll([a, b, c])]
  await sleep(1_000)
  delayMs = 60_000
  await sleep(50_000)
  delayMs = 1
  await Promise.all(starts)
  expect(a.warnings).toMatch(/waiting for the startup checks of d/)
  expect(await count(a)).toBe(21)
})

test('wiped members do not bootstrap while a survivor restarts without a recovery', async () => {
  const { a, b, c, d, e, network } = await startFive()
  await crashAll([a, b, c, d, e])
  wipeAll([a, b, c])
  const survivor = d.start({ network: withBlackHoles(network) })
  await sleep(100)
  await Promise.race([survivor, startAll([a, b, c]), sleep(30_000)])
  expect(a.events.filter(({ type }) => type === 'founded')).toHaveLength(1)
  expect(a.warnings).toMatch(/waiting for a leader to add this member/)
})

test('a wiped member names the peers whose logs explain why it is not added', async () => {
  const { a, b, c, d, e } = await startFive()
  await crashAll([a, b, c, e])
  wipeAll([a, b, c])
  await Promise.race([startAll([a, b, c]), sleep(30_000)])
  expect(a.warnings).toMatch(/a leader to add this member.*see the log of b or c or d/)
  expect(d.warnings).toMatch(/has lost its data.*recoverMember/)
})

test('initial members join a recovered cluster if they are wiped after restarting with old data', async () => {
  const { a, b, c, d, e, network } = await startFive()
  await closeAll([a, b, c, d, e])
  await recoverMember({ storage: d.open() })
  await d.start()
  // The delay lets the leader poll each removed member before that member detects its removal.
  const slow = { network: withDelay(network, () => 2_000) }
  await Promise.all(
    [a, b, c].map((old) => expect(old.start(slow)).rejects.toMatchObject({ code: 'REMOVED' })),
  )
  wipeAll([a, b, c])
  await startAll([a, b, c])
  expect(await count(a)).toBe(21)
})

test('wiped members do not bootstrap while a restarting survivor waits for DNS', async () => {
  const { a, b, c, d, e, network } = await startFive()
  await crashAll([a, b, c, d, e])
  wipeAll([a, b, c])
  const slow = withDns(network, () => sleep(5_000).then(() => []))
  const survivor = d.start({ join: ['service'], network: slow })
  await sleep(100)
  await Promise.race([Promise.all([survivor, startAll([a, b, c])]), sleep(30_000)])
  expect(countBootstraps(a)).toBe(1)
})
