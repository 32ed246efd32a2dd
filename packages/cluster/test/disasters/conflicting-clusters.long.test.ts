/** A member that finds two clusters must not join the wrong one or bootstrap a third. */
import { expect, test } from 'vitest'
import { recoverMember } from '../../src/index.ts'
import { closeAll, startAll, startFleet } from '../machines.ts'
import { withBlackHoles, withDelay, withDns } from '../networks.ts'
import { count, countBootstraps, crashAll, sleep, startFive, warns, wipeAll } from './support.ts'

test('wiped members do not bootstrap after two conflicting clusters have contacted them', async () => {
  const { a, b, c, d, e, network } = await startFive()
  await closeAll([a, b, c, d, e])
  wipeAll([a, b, c, e])
  await recoverMember({ storage: d.open() })
  await d.start()
  await e.start({ founders: ['e'] })
  await e.member.close()
  await recoverMember({ storage: e.open() })
  await e.start()
  // Both clusters make contact while the first probes are in flight, so neither is preferred.
  let delayMs = 2_000
  const founders = startAll([a, b, c], { network: withDelay(network, () => delayMs) })
  await warns(a, /to belong to one cluster/)
  delayMs = 1
  await sleep(10_000)
  await closeAll([d, e])
  await sleep(30_000)
  await Promise.all([d.start(), founders])
  expect(await count(a)).toBe(21)
})

test('a member does not join a cluster that appeared in DNS only briefly', async () => {
  const { a, b, c, d, e, f, network } = await startFive()
  await e.member.leave()
  e.wipe()
  await e.start({ founders: ['e'], join: ['service'] })
  let found = ['a', 'e']
  const joined = f.start({
    founders: [],
    join: ['service'],
    network: withDns(network, () => found),
  })
  await warns(f, /to belong to one cluster/)
  found = ['a']
  await crashAll([a, b, c, d])
  await sleep(10_000)
  await Promise.all([joined, startAll([a, b, c, d])])
  expect(await count(f)).toBe(21)
})

/** Starts f as the only initial member, while DNS lists two unrelated clusters. */
async function startBetweenClusters() {
  const { machines, network } = await startFleet()
  const [, , , d, e, f] = machines
  for (const other of [d, e]) await other.start({ founders: [other.address] })
  const dns = { lookUp: () => Promise.resolve(['d', 'e']) }
  const options = {
    founders: ['f'],
    join: ['service'],
    network: withDns(network, () => dns.lookUp()),
  }
  const kill = f.startWaiting(options)
  await warns(f, /to belong to one cluster/)
  return { d, e, f, dns, options, kill }
}

test('conflicting clusters that still respond stop blocking bootstrap when DNS no longer lists them', async () => {
  const { f, dns } = await startBetweenClusters()
  dns.lookUp = () => Promise.resolve([])
  await sleep(10_000)
  expect(await count(f)).toBe(1)
})

test('conflicting clusters that crash and drop out of DNS block bootstrap until a restart', async () => {
  const { d, e, f, dns, options, kill } = await startBetweenClusters()
  dns.lookUp = () => Promise.resolve([])
  await crashAll([d, e])
  await sleep(30_000)
  expect(f.warnings).toMatch(/d or e, where its cluster was seen.*restart this member/)
  await kill()
  await f.start(options)
  expect(await count(f)).toBe(1)
})

test('conflicting clusters keep blocking bootstrap while DNS fails', async () => {
  const { f, dns } = await startBetweenClusters()
  dns.lookUp = () => Promise.reject(new Error('EAI_AGAIN'))
  await sleep(30_000)
  expect(countBootstraps(f)).toBe(0)
})

test.each(['crashes', 'fails to resolve'])(
  'a member does not choose between two clusters when one %s',
  async (fault) => {
    const { machines, network } = await startFleet()
    const [, , , d, e, f] = machines
    for (const other of [d, e]) await other.start({ founders: [other.address] })
    let lookUp = () => Promise.resolve(['d'])
    const dns = withDns(network, () => lookUp())
    const kill = f.startWaiting({ founders: ['e'], join: ['service'], network: dns })
    await warns(f, /to belong to one cluster.*restart this member/)
    if (fault === 'crashes') await crashAll([d])
    else lookUp = () => Promise.reject(new Error('EAI_AGAIN'))
    await sleep(10_000)
    await kill()
    expect(e.member.health().members).toHaveLength(1)
  },
)

test('a member does not join a cluster that DNS listed only during its startup checks', async () => {
  const { a, b, c, d, e, f, network } = await startFive()
  await e.member.leave()
  e.wipe()
  const other = { founders: ['e'], join: ['service'] }
  await e.start(other)
  await crashAll([a, b, c, d, e])
  const restarted = e.start({ ...other, network: withBlackHoles(network) })
  let found = ['a', 'e']
  const joined = f.start({
    founders: [],
    join: ['service'],
    network: withDns(network, () => found),
  })
  await sleep(1_000)
  found = ['a']
  await restarted
  await sleep(10_000)
  await Promise.all([joined, startAll([a, b, c, d])])
  expect(await count(f)).toBe(21)
})

test('a member does not join a cluster that reuses an address during a DNS outage', async () => {
  const { machines, network } = await startFleet()
  const [a, , , , e, f] = machines
  await count(a)
  let lookUp = () => Promise.resolve(['e'])
  const joined = f.start({
    founders: [],
    join: ['service'],
    network: withDns(network, () => lookUp()),
  })
  await sleep(2_000)
  lookUp = () => Promise.reject(Object.assign(new Error('EAI_AGAIN'), { code: 'EAI_AGAIN' }))
  await sleep(10_000)
  await e.start({ founders: ['e'] })
  await sleep(10_000)
  lookUp = () => Promise.resolve(['a'])
  await joined
  expect(await count(f)).toBe(2)
})
