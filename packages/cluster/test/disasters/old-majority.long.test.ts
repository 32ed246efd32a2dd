/** A recovered member must not start while the old cluster has a majority or newer data. */
import { expect, test } from 'vitest'
import { recoverMember } from '../../src/index.ts'
import { MAX_CALLERS } from '../../src/protocol/messages.ts'
import { closeAll, startAll, startFleet } from '../machines.ts'
import { withBlackHoles, withDelay, withDns, withUnreachable } from '../networks.ts'
import { addressesOf, announcer, count, crashAll, sleep, startFive, warns } from './support.ts'

/** Crashes a three-member cluster, and recovers c without starting it. */
async function recoverAfterCrash() {
  const { machines, network } = await startFleet()
  const [a, b, c, d, e] = machines
  await crashAll([a, b, c])
  await recoverMember({ storage: c.open() })
  return { a, b, c, d, e, network }
}

test('a recovered member does not start until a peer with a longer log is wiped', async () => {
  const { a, b, c, d, e } = await startFive()
  await e.member.close()
  await count(a)
  await d.member.node.read()
  await crashAll([a, b, c])
  for (let calls = 0; calls < 2; calls += 1) await recoverMember({ storage: e.open() })
  const recovered = e.start()
  await warns(e, /they have newer logs: the log of d ends in term \d+ at index \d+/)
  await d.member.close()
  d.wipe()
  await Promise.all([recovered, d.start()])
  expect(await count(e)).toBe(21)
})

/** Recovers c by mistake, and lets it see that a and b have committed 21 commands. */
async function recoverByMistake() {
  const { machines } = await startFleet()
  const [a, b, c] = machines
  await count(a)
  await c.member.node.read()
  await c.member.close()
  await recoverMember({ storage: c.open() })
  for (let calls = 0; calls < 20; calls += 1) await count(a)
  const kill = c.startWaiting()
  await warns(c, /they still form a majority/)
  return { a, b, c, kill }
}

test('a member recovered by mistake keeps waiting while the old majority restarts', async () => {
  const { a, b, kill } = await recoverByMistake()
  await closeAll([a, b])
  await sleep(30_000)
  await startAll([a, b])
  expect(await count(a)).toBe(22)
  await kill()
})

test('a recovered member that has seen a majority needs a second recovery, even after a restart', async () => {
  const { a, b, c, kill } = await recoverByMistake()
  await closeAll([a, b])
  await kill()
  const killAgain = c.startWaiting()
  await sleep(30_000)
  expect(c.warnings).toMatch(/confirmation of its recovery.*run the recovery again/)
  await killAgain()
  await recoverMember({ storage: c.open() })
  await c.start()
  expect(await count(c)).toBe(2)
})

test('a second recovery does not override a majority that is still running', async () => {
  const { a, c, kill } = await recoverByMistake()
  await kill()
  await recoverMember({ storage: c.open() })
  const killAgain = c.startWaiting()
  await sleep(30_000)
  await killAgain()
  expect(await count(a)).toBe(22)
})

test('a recovered member waits for an old majority that makes contact but is unreachable', async () => {
  const { machines, network } = await startFleet()
  const [a, b, c] = machines
  await c.member.close()
  await recoverMember({ storage: c.open() })
  await count(a)
  const kill = c.startWaiting({ network: withUnreachable(network, ['a', 'b']) })
  await sleep(15_000)
  expect(await count(a)).toBe(2)
  await closeAll([a, b])
  await sleep(10_000)
  expect(c.warnings).toMatch(/previous cluster may still be running.*restart this member/)
  await kill()
  await c.start()
})

test('a recovered member remembers a majority that responded only during a slow DNS lookup', async () => {
  const { a, b, c, network } = await recoverAfterCrash()
  await startAll([a, b], { network: withUnreachable(network, ['c']) })
  const slow = withDns(network, () => sleep(5_000).then(() => []))
  const kill = c.startWaiting({ join: ['service'], network: slow })
  await sleep(3_000)
  await crashAll([a, b])
  await sleep(10_000)
  await kill()
  expect(c.warnings).toMatch(/they still form a majority/)
})

test('an old majority that exits as removed does not block a restart in the recovered cluster', async () => {
  const { a, b, c, d, e, network } = await recoverAfterCrash()
  await startAll([c, d, e])
  await d.member.close()
  const slow = { network: withDelay(network, () => 1_000) }
  const exits = [a, b].map((old) =>
    expect(old.start(slow)).rejects.toMatchObject({ code: 'REMOVED' }),
  )
  await sleep(100)
  await Promise.race([Promise.all([d.start(), ...exits]), sleep(30_000)])
  expect(await count(d)).toBe(1)
})

test('a recovered member detects an old majority that starts while its probes are timing out', async () => {
  const { a, b, c, network } = await recoverAfterCrash()
  const kill = c.startWaiting({ network: withBlackHoles(network) })
  // The last round of probes before the startup delay ends is now in flight.
  await sleep(4_500)
  await startAll([a, b])
  await sleep(10_000)
  expect(c.warnings).toMatch(/they still form a majority/)
  await kill()
})

test('a recovered member detects a restarted old majority when its list of callers is full', async () => {
  const { a, b, c, network } = await recoverAfterCrash()
  const kill = c.startWaiting({ network: withBlackHoles(network) })
  await sleep(10)
  for (const address of ['a', 'b', ...addressesOf(MAX_CALLERS - 2)])
    await announcer(network, address, 'c')()
  await sleep(4_500)
  await startAll([a, b])
  await sleep(10_000)
  expect(c.warnings).toMatch(/they still form a majority/)
  await kill()
})

test('a crash loop at another address does not hide an old majority from a recovered member', async () => {
  const { a, b, c, network } = await recoverAfterCrash()
  const kill = c.startWaiting({ network: withBlackHoles(network) })
  await sleep(10)
  for (const address of ['a', 'b']) await announcer(network, address, 'c')()
  // The old majority starts during the last round that the crash loop can add.
  const announce = announcer(network, 'x', 'c')
  for (let restarts = 0; restarts < 12; restarts += 1) {
    await announce(`process-${restarts}`)
    await sleep(1_000)
  }
  await startAll([a, b])
  await sleep(10_000)
  expect(c.warnings).toMatch(/they still form a majority/)
  await kill()
})
