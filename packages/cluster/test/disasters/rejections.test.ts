import { copyStorage } from '@coracle/raft-core'
import { memoryDisk } from '@coracle/storage-memory'
import { eventually } from '@coracle/test-clock'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test, vi } from 'vitest'
import { type ClusterOptions, type Network, recoverMember } from '../../src/index.ts'
import { findLeader, type Machine, startFleet, votersAt } from '../machines.ts'
import { start } from '../support.ts'
import { count, crashAll, sleep } from './support.ts'

const tokenIn = (error: unknown) => /clearRejection: '(.+?)'/.exec(String(error))?.[1]

/** The in-memory transport allows each ID only once. A copy sends no Raft message, so it can use another. */
const asDuplicate = (network: Network): ClusterOptions => ({
  network: { attach: (port) => network.attach({ ...port, id: `copy of ${port.id}` }) },
})

async function copyDisk(from: Machine, to: Machine): Promise<void> {
  to.wipe()
  await copyStorage(from.open(), to.open())
}

/** Gives the spare machine a copy of the disk of a running member. */
async function copyRunning(original: Machine, spare: Machine): Promise<void> {
  await crashAll([original])
  await original.member.stopped
  await copyDisk(original, spare)
  await original.start()
}

test('a rejected copy does not replace its original, unless the operator clears the rejection', async () => {
  const { machines, network } = await startFleet()
  const [a, , , copy] = machines
  await count(a)
  await copyRunning(a, copy)
  const error = await copy.start(asDuplicate(network)).catch((cause: unknown) => cause)
  expect(error).toMatchObject({ reason: 'copy', runningAt: 'a' })
  expect(String(error)).toMatch(/also runs at a, so this directory is a copy.*Leave the original/)
  await crashAll([a])
  await expect(copy.start()).rejects.toMatchObject({
    code: 'WRONG_STORAGE',
    message: expect.stringMatching(/is a copy.*another name.*move its directory aside/),
  })
  await copy.start({ clearRejection: tokenIn(error) })
  expect(await count(copy)).toBe(2)
  await eventually(() => expect(votersAt(copy)).toBe('bcd'))
})

test('a copy waits for a slow lookup of its original', LONG, async () => {
  const { machines, network } = await startFleet()
  const [a, , , copy] = machines
  await copyRunning(a, copy)
  let isKnown = false
  const slow: Network = {
    lookUp: async () => void (await sleep(7_000).then(() => (isKnown = true))),
    attach(endpoint) {
      const port = network.attach({ ...endpoint, id: `copy of ${endpoint.id}` })
      const request: typeof port.request = (address, text) =>
        isKnown ? port.request(address, text) : Promise.reject(new Error('timed out'))
      return { ...port, request }
    },
  }
  const signal = new AbortController()
  const log: ClusterOptions['log'] = ({ type }) => void (type === 'waiting' && signal.abort())
  const starting = copy.start({ network: slow, log, signal: signal.signal })
  await expect(starting).rejects.toMatchObject({ reason: 'copy', runningAt: 'a' })
})

test(
  'only a member with a new address waits for a lookup, and warns if it hangs',
  LONG,
  async () => {
    const { machines, network } = await startFleet()
    const [a, , , moved] = machines
    const lookUp = vi.fn(() => new Promise<void>(() => {}))
    await crashAll([a])
    await a.member.stopped
    await a.start({ network: { ...network, lookUp } })
    expect(lookUp).not.toHaveBeenCalled()
    await crashAll([a])
    await a.member.stopped
    await copyDisk(a, moved)
    await moved.start({ network: { ...network, lookUp } })
    expect(lookUp.mock.calls).toEqual([['a']])
    expect(moved.warnings).toContain('stored address "a" timed out or failed')
  },
)

test('clearRejection must be a token', async () => {
  await expect(start({ clearRejection: true as never })).rejects.toThrow(TypeError)
})

test('recoverMember accepts a rejected copy', async () => {
  const { machines, network } = await startFleet()
  const [a, , , copy] = machines
  await copyRunning(a, copy)
  await expect(copy.start(asDuplicate(network))).rejects.toThrow('marked as rejected')
  const { membership } = await recoverMember({ storage: copy.open() })
  expect(membership.voters).toEqual([a.member.node.id])
})

test('a standalone member is not rejected permanently because of its copy', async () => {
  const { machines, network } = await startFleet()
  const [, , , original, copy] = machines
  const disk = memoryDisk()
  await (await start({ storage: disk.open() })).close()
  for (const machine of [original, copy]) {
    disk.crash()
    await copyStorage(disk.open(), machine.open())
  }
  const kill = copy.startWaiting({ ...asDuplicate(network), founders: ['e', 'absent'] })
  await expect(original.start({ founders: ['d', 'e'] })).rejects.toMatchObject({
    message: expect.stringContaining('a copy of the other'),
    reason: 'already-running',
  })
  await kill()
  await original.start({ founders: ['d'], voters: 1 })
  expect(await count(original)).toBe(1)
})

test('a member with an old disk stays out until it rejoins with an empty one', async () => {
  const { machines } = await startFleet()
  const members = machines.slice(0, 3)
  const leader = await findLeader(members)
  const [follower, oldCopy] = [members.find((each) => each !== leader)!, machines[3]]
  await copyRunning(follower, oldCopy)
  await count(follower)
  await sleep(1_000)
  await crashAll([follower])
  await follower.member.stopped
  await copyDisk(oldCopy, follower)
  const error = await follower.start().then(
    ({ stopped }) => stopped,
    (cause: unknown) => cause,
  )
  expect(String(error)).toMatch(/lost entries.*move the local directory aside/)
  expect(follower.warnings).not.toContain('restart')
  await expect(follower.start()).rejects.toMatchObject({ code: 'WRONG_STORAGE' })

  await copyDisk(follower, oldCopy)
  const recover = (clearRejection?: string) =>
    recoverMember({ storage: oldCopy.open(), clearRejection })
  await expect(recover()).rejects.toMatchObject({ code: 'RECOVERY_REFUSED' })
  await recover(tokenIn(error))

  follower.wipe()
  await follower.start()
  expect(await count(follower)).toBe(2)
})
