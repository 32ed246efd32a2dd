import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough, type Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { type DurableStateMachine, type SnapshotMeta, systemEnvironment } from '@coracle/raft-core'
import { memoryDisk, memoryStorage } from '@coracle/storage-memory'
import { eventually, until, virtualTime } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, onTestFinished, test, vi } from 'vitest'
import {
  type ClusterOptions,
  inProcessNetwork,
  type LogEvent,
  readBackup,
  recoverMember,
  restoreBackup,
  type Member,
} from '../src/index.ts'
import { COMMAND, start, startInRealTime, virtualNetwork } from './support.ts'

const founders = ['a', 'b', 'c']

async function startThree(options: ClusterOptions = {}) {
  const transports = memoryNetwork({ environment: virtualTime() })
  const shared = { network: inProcessNetwork(transports), founders, ...options }
  const disks = founders.map(() => memoryDisk())
  const members = await Promise.all(
    founders.map((address, at) => start({ ...shared, address, storage: disks[at]!.open() })),
  )
  return { transports, shared, disks, members }
}

const findLeader = (members: readonly Member[]) =>
  eventually(() => {
    const leader = members.find(({ node }) => node.status().role === 'leader')
    expect(leader).toBeDefined()
    return leader!
  })

async function directory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'coracle-cluster-'))
  onTestFinished(() => rm(path, { recursive: true }))
  return path
}

/** A durable counter state machine that stores its snapshot in `disk`. */
function durableCounter(disk: { meta?: SnapshotMeta; count: number }): DurableStateMachine<number> {
  let { count } = disk
  return {
    apply: (commands) => commands.map(() => (count += 1)),
    loadSnapshot: async () => disk.meta ?? null,
    persist: async (meta) => Object.assign(disk, { meta, count }).count,
    async readSnapshot() {
      const bytes = Uint8Array.of(disk.count)
      const chunks = (async function* () {
        yield bytes
      })()
      return disk.meta === undefined ? null : { meta: disk.meta, bytes: 1, chunks }
    },
    async writeSnapshot(meta, chunks) {
      Object.assign(disk, { count: (await buffer(chunks))[0], meta })
    },
    async adopt() {
      count = disk.count
    },
  }
}

test('every running member reports a failed voter in fetchHealth()', async () => {
  const events: LogEvent[] = []
  const { members } = await startThree({ log: (event) => events.push(event) })
  const [a, b, c] = members as [Member, Member, Member]
  await eventually(async () =>
    expect(await a.fetchHealth()).toMatchObject({ isReady: true, tolerance: 1, warnings: [] }),
  )
  await c.close()
  expect(c.health().isReady).toBe(false)
  for (const member of [a, b])
    await eventually(async () => {
      await member.node.propose(COMMAND)
      const { tolerance, warnings, members } = await member.fetchHealth()
      expect([tolerance, warnings]).toEqual([0, [`the voter c (${c.node.id}) is not responding`]])
      expect(members.find(({ id }) => id === c.node.id)!.lag).toBeGreaterThan(0)
    })
  const { leader, term } = await eventually(async () => (await findLeader([a, b])).health())
  expect(events.map(({ fields }) => fields)).toContainEqual(
    expect.objectContaining({ leader, term, isSelf: true }),
  )
  await b.close()
  await eventually(() => expect(a.health()).toMatchObject({ isReady: false, leader: null }))
})

test('the lead() callback is aborted on the old leader and started on the new leader', async () => {
  const { members, transports } = await startThree()
  const runs: { member: Member<number>; term: number; signal: AbortSignal }[] = []
  const leading = members.map((member) =>
    member.lead(async ({ signal, term }) => {
      runs.push({ member, term, signal })
      await once(signal, 'abort')
      throw signal.reason
    }),
  )
  const first = await eventually(() => {
    expect(runs.at(-1)?.signal.aborted).toBe(false)
    return runs.at(-1)!
  })
  const others = members.filter((member) => member !== first.member)
  transports.partition(
    [first.member.node.id],
    others.map(({ node }) => node.id),
  )
  await until('the work has ended', () => first.signal.aborted)
  await until('it runs on another member', () =>
    runs.some(({ member, term }) => others.includes(member) && term > first.term),
  )
  await Promise.all(members.map((member) => member.close()))
  await Promise.all(leading)
  expect(runs.filter(({ signal }) => !signal.aborted)).toEqual([])
})

test('lead() finishes when its callback finishes or its signal aborts', async () => {
  const { lead } = await start({})
  await lead(() => {})
  await expect(lead(() => Promise.reject(new Error('no mail')))).rejects.toThrow('no mail')
  const stop = new AbortController()
  const work = vi.fn(({ signal }: { signal: AbortSignal }) => {
    stop.abort()
    signal.throwIfAborted()
  })
  await lead(work, { signal: stop.signal })
  expect(work).toHaveBeenCalledOnce()
})

test('lead() waits while the read queue is full', async () => {
  const { node, lead } = await start({ maxPendingReads: 1 })
  const { index } = await node.propose(COMMAND)
  const reading = node.read({ consistency: { atLeast: index + 1 } })
  const work = vi.fn()
  const leading = lead(work)
  await expect(node.read()).rejects.toThrow('already pending')
  await node.propose(COMMAND)
  await Promise.all([reading, leading])
  expect(work).toHaveBeenCalledOnce()
})

test('a backup contains all acknowledged writes and restores as a new cluster', async () => {
  const { members } = await startThree()
  const { result } = await eventually(() => members[0]!.node.propose(COMMAND))
  const backup = await eventually(() => buffer(members[1]!.backup()))
  const states: Buffer[] = []
  const info = await readBackup(backup, {
    async restore(chunks) {
      states.push(await buffer(chunks))
    },
  })
  expect(states[0]![0]).toBeGreaterThanOrEqual(result)
  expect(info).toMatchObject({ name: 'coracle', clusterId: members[0]!.health().clusterId })
  await Promise.all(members.map((member) => member.close()))

  const location = await directory()
  await expect(restoreBackup(backup.subarray(0, -1), { location })).rejects.toThrow('too early')
  await restoreBackup(backup, { location })
  await expect(restoreBackup(backup, { location })).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
  const restored = await startInRealTime({ location })
  expect((await restored.node.propose(COMMAND)).result).toBe(states[0]![0]! + 1)
  expect(restored.health().clusterId).not.toBe(info.clusterId)
})

test('rejects a backup that is corrupt, is truncated or has trailing bytes', async () => {
  const backup = await buffer((await start({})).backup())
  await readBackup([...backup].map((byte) => Uint8Array.of(byte)))
  const damaged = [...backup.keys()].flatMap((at) => [
    backup.subarray(0, at),
    backup.map((byte, index) => (index === at ? byte ^ 1 : byte)),
  ])
  for (const bytes of [...damaged, Buffer.concat([backup, backup])])
    await expect(readBackup(bytes, { async restore() {} })).rejects.toThrow(RangeError)
})

test('the oldest stalled backup is cancelled if backups keep three replaced snapshots', async () => {
  const member = await start({})
  const streams = Array.from({ length: 3 }, () => member.backup()[Symbol.asyncIterator]())
  for (const stream of streams) {
    await stream.next()
    await member.node.propose(COMMAND)
  }
  await member.node.snapshot()
  const clock = virtualTime()
  const endMs = clock.now() + 2_000
  await until(() => clock.now() > endMs)
  const [oldest, ...others] = streams
  await expect(oldest!.next()).rejects.toThrow('was not read')
  for (const stream of others) expect((await stream.next()).done).toBe(false)
})

test('a backup stream fails if the member closes', async () => {
  const member = await startInRealTime({ location: await directory() })
  const chunks = member.backup()[Symbol.asyncIterator]()
  await chunks.next()
  await member.close()
  await expect(chunks.next()).rejects.toMatchObject({ code: 'STOPPED' })
})

test('a restore derives the new term from the clock by default', async () => {
  const backup = await buffer((await start({})).backup())
  const { term } = await readBackup(backup)
  const restoreAt = async (time: string, options = {}): Promise<number> => {
    const disk = memoryDisk()
    const environment = { ...systemEnvironment(), timeOfDay: () => Date.parse(time) }
    await restoreBackup(backup, { storage: disk.open(), environment, ...options })
    disk.crash()
    return (await disk.open().load()).hardState.term
  }
  expect(await restoreAt('2025-01-01T00:00:02Z')).toBe(2_000_000)
  expect(await restoreAt('1970-01-01')).toBe(term + 1e9)
  expect(await restoreAt('2030-01-01', { bumpTerm: 0 })).toBe(term)
  await expect(restoreAt('2400-01-01')).rejects.toThrow('check the clock')
  await expect(restoreAt('2030-01-01', { bumpTerm: -1 })).rejects.toThrow('bumpTerm')
})

test('a restore that directly follows another leaves no term above that of the next restore', async () => {
  const original = await buffer((await start({})).backup())
  const restoreAndServe = async (backup: Uint8Array) => {
    const disk = memoryDisk()
    await restoreBackup(backup, { storage: disk.open() })
    disk.crash()
    await using member = await startInRealTime({ storage: disk.open() })
    await member.node.read()
    return { term: member.node.status().term, backup: await buffer(member.backup()) }
  }
  const second = await restoreAndServe((await restoreAndServe(original)).backup)
  expect((await restoreAndServe(original)).term).toBeGreaterThan(second.term)
})

test('iterating over a backup stream does not skip chunks that are already buffered', async () => {
  const backup = (await startInRealTime({})).backup() as Readable
  await once(backup, 'readable')
  expect(await readBackup(backup)).toMatchObject({ name: 'coracle' })
})

test('a backup stream releases its snapshot when the consumer disconnects', async () => {
  let readers = 0
  const stateMachine = durableCounter({ count: 0 })
  const { readSnapshot } = stateMachine
  async function* endless(): AsyncGenerator<Uint8Array> {
    try {
      readers += 1
      for (;;) yield new Uint8Array(1 << 16)
    } finally {
      readers -= 1
    }
  }
  stateMachine.readSnapshot = async () => ({ ...(await readSnapshot())!, chunks: endless() })
  const member = await startInRealTime({ stateMachine })
  const response = new PassThrough()
  ;(member.backup() as Readable).pipe(response)
  await expect.poll(() => readers).toBe(1)
  response.destroy()
  await expect.poll(() => readers).toBe(0)

  const cut = new PassThrough()
  ;(member.backup({ signal: AbortSignal.abort() }) as Readable).pipe(cut)
  await expect(buffer(cut)).rejects.toThrow('aborted')
  expect(() => JSON.stringify(member.backup())).toThrow('pipeline')
})

test('backup, restore and recovery work with a durable state machine', async () => {
  const original = await startInRealTime({ stateMachine: durableCounter({ count: 0 }) })
  await original.node.propose(COMMAND)
  const backup = await buffer(original.backup())
  const read = { count: 0 }
  await readBackup(backup, durableCounter(read))
  expect(read.count).toBe(1)

  const [location, state] = [await directory(), { count: 0 }]
  await restoreBackup(backup, { location })
  await (await startInRealTime({ location, stateMachine: durableCounter(state) })).close()
  await recoverMember({ location, stateMachine: durableCounter(state) })
  const { node } = await startInRealTime({ location, stateMachine: durableCounter(state) })
  expect((await node.propose(COMMAND)).result).toBe(2)
})

test.each([0, 1])(
  'a restored member fails to start if its state machine was not cleared (%i snapshots since the backup)',
  async (later) => {
    const state = { count: 0 }
    const original = await startInRealTime({ stateMachine: durableCounter(state) })
    const backup = await buffer(original.backup())
    for (let taken = 0; taken < later; taken += 1) {
      await original.node.propose(COMMAND)
      await original.node.snapshot()
    }
    await original.close()
    const location = await directory()
    await restoreBackup(backup, { location })
    await expect(
      startInRealTime({ location, stateMachine: durableCounter(state) }),
    ).rejects.toMatchObject({
      code: 'WRONG_STORAGE',
    })
    const { node } = await startInRealTime({ location, stateMachine: durableCounter({ count: 0 }) })
    expect((await node.propose(COMMAND)).result).toBe(1)
  },
)

test('without a majority, a member can start, serve local reads and be backed up', async () => {
  const { members, shared, disks } = await startThree()
  await Promise.all(members.map((member) => member.close()))
  for (const disk of disks) disk.crash()
  const a = await start({
    ...shared,
    address: 'a',
    storage: disks[0]!.open(),
    waitForMajority: false,
  })
  expect(await a.node.read({ consistency: { atLeast: 0 } })).toBeGreaterThan(0)
  await readBackup(a.backup({ consistency: { atLeast: 0 } }))
  expect(a.health().isReady).toBe(false)
  await start({ ...shared, address: 'b', storage: disks[1]!.open() })
  await until('it is ready', () => a.health().isReady)
})

test('startup waits up to lockTimeoutMs for the directory lock', async () => {
  const location = await directory()
  const first = await startInRealTime({ location })
  await expect(startInRealTime({ location })).rejects.toMatchObject({ code: 'LOCKED' })
  await expect(startInRealTime({ location, lockTimeoutMs: 20 })).rejects.toMatchObject({
    code: 'LOCKED',
  })
  const events: LogEvent[] = []
  const log = (event: LogEvent) => events.push(event)
  const starting = startInRealTime({ location, lockTimeoutMs: 600_000, log })
  await expect.poll(() => events.map(({ type }) => type)).toContain('waiting')
  await first.close()
  const second = await starting
  expect(second.node.id).toBe(first.node.id)
})

test('rejects an unknown option with a TypeError', async () => {
  await expect(start({ founder: ['a'] } as ClusterOptions)).rejects.toThrow(
    new TypeError('startMember: unknown option founder: did you mean founders?'),
  )
  await expect(recoverMember({ path: '.' } as object)).rejects.toThrow('unknown option path')
  await expect(recoverMember({ storage: memoryStorage() })).rejects.toThrow('has no data')
})

test('an exception in the log callback is reported once and does not stop the member', async () => {
  const printed = vi.spyOn(console, 'error').mockImplementation(() => {})
  onTestFinished(() => printed.mockRestore())
  const { node } = await start({
    log() {
      throw new Error('disk full')
    },
  })
  expect((await node.propose(COMMAND)).result).toBe(1)
  expect(printed.mock.calls).toEqual([['coracle: log has thrown Error: disk full']])
})

test.each(founders)(
  'member %s becomes leader if it has the highest leaderPriority',
  async (preferred) => {
    const network = virtualNetwork()
    const members = await Promise.all(
      founders.map((address) => {
        const leaderPriority = address === preferred ? 2 : 1
        return start({ network, founders, address, leaderPriority, storage: memoryStorage() })
      }),
    )
    const { node } = members[founders.indexOf(preferred)]!
    await eventually(() => expect(node.status().role).toBe('leader'))
  },
)
