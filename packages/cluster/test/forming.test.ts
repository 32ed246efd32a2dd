import { memoryDisk } from '@coracle/storage-memory'
import { eventually } from '@coracle/test-clock'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { type ClusterOptions, type Member, recoverMember } from '../src/index.ts'
import { COMMAND, start, waitsFor, virtualNetwork } from './support.ts'

const founders = ['a', 'b', 'c']

async function threeFounders(options: ClusterOptions = {}) {
  const shared = { network: virtualNetwork(), founders, ...options }
  const disk = memoryDisk()
  const [c, b, a] = await Promise.all([
    start({ ...shared, address: 'c', storage: disk.open() }),
    start({ ...shared, address: 'b', founders: founders.toReversed() }),
    start({ ...shared, address: 'a' }),
  ])
  const storageOfC = () => {
    disk.crash()
    return disk.open()
  }
  return { shared, a, b, c, storageOfC }
}

const votersOf = ({ node }: Member) => node.status().membership.voters
const idsOf = (...members: Member[]) => members.map(({ node }) => node.id).sort()

test('bootstrap waits for all initial members and reports missing or misconfigured peers', async () => {
  const network = virtualNetwork()
  await Promise.all([
    waitsFor(/all founders: c is unreachable .*; b has other founders \(a, b\)/, {
      network,
      address: 'a',
      founders,
    }),
    waitsFor(/a has other founders/, { network, address: 'b', founders: ['a', 'b'] }),
    waitsFor(/a cluster to join/, { network, address: 'd', join: ['a', 'd'] }),
    waitsFor(/its cluster is named coracle/, { network, address: 'e', join: 'a', name: 'other' }),
  ])
})

test('an initial member that lost its disk rejoins as a voter with a new ID', async () => {
  const { shared, a, b, c } = await threeFounders()
  await a.close()
  const successor = await start({ ...shared, address: 'a' })
  expect(successor.node.id).not.toBe(a.node.id)
  expect(votersOf(successor)).toEqual(idsOf(successor, b, c))
})

test(
  'initial members that lost their disks wait until the surviving member is recovered',
  LONG,
  async () => {
    const { shared, a, b, c, storageOfC } = await threeFounders()
    const { result } = await eventually(() => c.node.propose(COMMAND))
    await Promise.all([a.close(), b.close(), c.close()])
    const emptied = Promise.all(['a', 'b'].map((address) => start({ ...shared, address })))
    const stop = new AbortController()
    await waitsFor(
      /a majority of 3 voters: .*a has lost its data.* ends in term \d+ at index \d+/,
      {
        ...shared,
        address: 'c',
        storage: storageOfC(),
        signal: stop.signal,
      },
    )
    stop.abort()

    await recoverMember({ storage: storageOfC() })
    const survivor = await eventually(() =>
      start({ ...shared, address: 'c', storage: storageOfC() }),
    )
    const others = await emptied
    await eventually(() => expect(votersOf(survivor)).toEqual(idsOf(survivor, ...others)))
    expect((await eventually(() => survivor.node.propose(COMMAND))).result).toBeGreaterThan(result)
  },
)

test(
  'a failed voter is replaced by a learner and can later rejoin at a new address',
  LONG,
  async () => {
    const { shared, a, b, c, storageOfC } = await threeFounders({
      replaceAfterMs: 2_000,
      handOver: false,
    })
    const d = await start({ ...shared, address: 'd' })
    await c.close()
    await eventually(() => expect(votersOf(a)).toEqual(idsOf(a, b, d)))
    const { node } = await start({ ...shared, address: 'e', storage: storageOfC() })
    expect(node.status().membership.peers).toContainEqual({ id: c.node.id, address: 'e' })
  },
)

test('a removed member cannot rejoin, and the last member cannot leave', async () => {
  const { shared, a, b, c, storageOfC } = await threeFounders()
  await c.close()
  await eventually(() => b.remove(c.node.id))
  await expect(start({ ...shared, address: 'c', storage: storageOfC() })).rejects.toMatchObject({
    code: 'REMOVED',
  })
  await eventually(() => b.leave())
  await b.leave()
  expect(await b.stopped).toMatchObject({ code: 'REMOVED' })
  expect(votersOf(a)).toEqual(idsOf(a))
  await expect(a.leave()).rejects.toThrow('the last member')
  await expect(a.remove('b')).rejects.toThrow('no member has the id b')
})

test('a voter cannot leave if the cluster would lose its quorum', async () => {
  const { a, b, c } = await threeFounders({ requestTimeoutTicks: 20 })
  await c.close()
  const isNoticed = () =>
    [a, b].some(({ node }) =>
      node.status().peers.some((peer) => peer.id === c.node.id && peer.silentTicks > 10),
    )
  await eventually(() => expect(isNoticed()).toBe(true))
  await expect(b.leave()).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' })
  expect(votersOf(a)).toEqual(idsOf(a, b, c))
})

test('a standalone member can be expanded into a cluster', async () => {
  const disk = memoryDisk()
  const alone = await start({ storage: disk.open() })
  await alone.close()
  disk.crash()
  const network = virtualNetwork()
  const a = await start({ network, address: 'a', storage: disk.open() })
  const b = await start({ network, address: 'b', join: 'a' })
  expect(votersOf(b)).toEqual(idsOf(alone))
  const c = await start({ network, address: 'c', join: 'a' })
  await eventually(() => expect(votersOf(c)).toEqual(idsOf(alone, b, c)))
  await a.close()
  disk.crash()
  await expect(start({ storage: disk.open() })).rejects.toThrow('address is required')
  await expect(start({ network, address: 'a' })).rejects.toThrow('requires founders or join')
})

test('a member rejoins after disk loss even if it is the only initial member', async () => {
  const shared = { network: virtualNetwork(), founders: ['a'] }
  const [a, b, c] = await Promise.all(founders.map((address) => start({ ...shared, address })))
  await a!.close()
  await eventually(() => b!.node.propose(COMMAND))
  const successor = await start({ ...shared, address: 'a' })
  expect(votersOf(successor)).toEqual(idsOf(successor, b!, c!))
})
