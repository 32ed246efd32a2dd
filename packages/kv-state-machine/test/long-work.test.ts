/** Work that grows with the store must yield to the event loop. These tests use the real batch size. */
import type { Environment, NodeStatus } from '@coracle/raft-core'
import { warnThrough } from '@coracle/raft-core/internal'
import { describe, expect, test } from 'vitest'
import type { TxnInit } from '../src/commands/inits.ts'
import { type CommandInit, encodeCommand, kvStateMachine } from '../src/index.ts'
import { leaseDeadlines } from '../src/maintenance/lease-deadlines.ts'
import { leaseExpiry } from '../src/maintenance/lease-expiry.ts'
import { finish } from '../src/tasks/task.ts'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const list = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at))
const toEntry = (command: CommandInit) => ({ index: 1, term: 1, data: encodeCommand(command) })

/** An event loop that runs only on request. */
class Loop implements Environment {
  nowMs = 0
  /** How far each reading advances the clock. A step of 1 ms limits a turn to one batch. */
  stepMs = 1
  readonly turns: (() => void)[] = []
  readonly timers = new Set<() => void>()
  readonly now = (): number => (this.nowMs += this.stepMs)
  readonly random = (): number => 0.5
  readonly schedule = (turn: () => void): void => void this.turns.push(turn)
  readonly every = (_: number, timer: () => void) => {
    this.timers.add(timer)
    return () => void this.timers.delete(timer)
  }

  /** Runs all turns, and returns their number. */
  async drain(beforeEach = (): void => {}): Promise<number> {
    for (let count = 0; ; count++) {
      await new Promise((resolve) => setImmediate(resolve))
      if (this.turns.length === 0) return count
      beforeEach()
      this.turns.shift()?.()
    }
  }
}

describe('commands with many short ranges', () => {
  const TENANTS = 200
  const tenant = (at: number) => ({ key: bytes(`${at}/`), rangeEnd: bytes(`${at}0`) })
  const deletes = list(TENANTS, (at) => ({ type: 'delete-range', request: tenant(at) }) as const)
  const reads = list(TENANTS, (at) => ({ type: 'range', request: tenant(at) }) as const)

  function start() {
    const machine = kvStateMachine()
    const key = (at: number): Uint8Array => bytes(`${at % TENANTS}/${at}`)
    machine.apply(
      list(20_000, (at) => toEntry({ type: 'put', request: { key: key(at), value: key(0) } })),
    )
    const loop = new Loop()
    return { machine, loop, cooperative: machine.cooperative(loop) }
  }

  const compare = list(
    TENANTS,
    (at) => ({ ...tenant(at), operator: 'greater', target: { type: 'mod', value: 0 } }) as const,
  )
  const nested = deletes.map(
    (each) => ({ type: 'txn', request: { compare: [], success: [each], failure: [] } }) as const,
  )
  const txn = (parts: Partial<TxnInit>): TxnInit => ({
    compare: [],
    success: [],
    failure: [],
    ...parts,
  })

  test.each([
    ['deletes', txn({ success: deletes }), 0],
    ['nested deletes', txn({ success: nested }), 0],
    ['reads', txn({ success: [...deletes.slice(0, 1), ...reads] }), 19_900],
    ['comparisons', txn({ compare, success: deletes.slice(0, 1) }), 19_900],
  ])('a transaction of %s yields, and stays invisible until its end', async (_, request, left) => {
    const { machine, loop, cooperative } = start()
    const applied = cooperative.apply([toEntry({ type: 'txn', request })])
    const turns = await loop.drain(() => expect(machine.keyCount).toBe(20_000))
    await applied
    expect(turns).toBeGreaterThanOrEqual(9)
    expect(machine.keyCount).toBe(left)
  })

  test('a batch of puts yields while each of them continues a compaction', async () => {
    const { machine, loop } = start()
    const puts = list(1_000, () =>
      toEntry({ type: 'put', request: { key: bytes('k'), value: bytes('') } }),
    )
    machine.apply([toEntry({ type: 'txn', request: txn({ success: deletes }) }), ...puts])
    machine.apply([toEntry({ type: 'compact', request: { revision: machine.revision } })])
    const { revision } = machine
    const applied = machine.cooperative(loop).apply(puts)
    expect(machine.revision - revision).toBeLessThan(200)
    await loop.drain()
    expect(await applied).toHaveLength(1_000)
  })

  test('a read-only transaction yields', async () => {
    const { loop, cooperative } = start()
    const reading = cooperative.readTxn(txn({ success: reads }))
    expect(await loop.drain()).toBeGreaterThanOrEqual(9)
    expect(await reading).toMatchObject({ results: { length: TENANTS } })
  })

  test.each([
    ['that only read', reads.map((read) => ({ type: 'txn', request: txn({ success: [read] }) }))],
    [
      'for leases',
      list(20_000, (at) => ({ type: 'lease-grant', request: { id: BigInt(at + 1), ttl: 5 } })),
    ],
  ] as [string, CommandInit[]][])('a batch of commands %s yields', async (_, commands) => {
    const { loop, cooperative } = start()
    const applied = cooperative.apply(commands.map(toEntry))
    expect(await loop.drain()).toBeGreaterThanOrEqual(9)
    expect(await applied).toHaveLength(commands.length)
  })
})

describe('many leases', () => {
  const IDS = list(20_000, (at) => BigInt(at + 1) * -37n)

  function start() {
    const machine = kvStateMachine()
    machine.apply(IDS.map((id) => toEntry({ type: 'lease-grant', request: { id, ttl: 5 } })))
    const loop = new Loop()
    loop.stepMs = 0
    return { machine, loop, deadlines: leaseDeadlines(machine, loop) }
  }
  const distinct = ({ deadlines }: ReturnType<typeof start>) => [
    ...new Set(IDS.map((id) => deadlines.get(id)?.deadline)),
  ]

  test('timers are created in later turns, but count from the start', async () => {
    const member = start()
    member.loop.nowMs = 1_000
    expect(member.deadlines.size).toBe(IDS.length)
    expect(await member.loop.drain()).toBeGreaterThan(0)
    expect(distinct(member)).toEqual([5_000])
  })

  test('a snapshot keeps the earlier deadlines, and ends the leases that it lacks', async () => {
    const member = start()
    await member.loop.drain()
    member.loop.nowMs = 1_000
    await member.machine.restore(member.machine.snapshot())
    expect(distinct(member)).toEqual([5_000])
    await member.machine.restore(kvStateMachine().snapshot())
    await member.loop.drain()
    expect(distinct(member)).toEqual([undefined])
  })

  test.each([
    ['extendAll', 11_000],
    ['extendAfterPause', 6_000],
  ] as const)('%s includes the leases that have no timer yet', (method, expected) => {
    const member = start()
    member.deadlines[method](6_000)
    expect(Math.min(...distinct(member).map(Number))).toBe(expected)
  })

  test('a checkpoint does not shorten a lease that has no timer yet', async () => {
    const member = start()
    member.loop.nowMs = 3_000
    const checkpoints = member.machine
      .leases()
      .map(({ id, renewal }) => ({ id, renewal, remainingTtl: 2 }))
    member.machine.apply([toEntry({ type: 'lease-checkpoint', request: { checkpoints } })])
    await member.loop.drain()
    expect(distinct(member)).toEqual([5_000])
  })

  test('the list is in the order of the deadlines', async () => {
    const { machine, loop, deadlines } = start()
    loop.nowMs = 1
    machine.apply([toEntry({ type: 'lease-renew', request: { ids: [-37n] } })])
    const ids = finish(deadlines.list((id) => id))
    expect(ids.at(-1)).toBe(-37n)
    expect(new Set(ids)).toEqual(new Set(IDS))
  })

  test('a new leader schedules them in later turns, and expires them all', async () => {
    const { machine, loop, deadlines } = start()
    await loop.drain()
    const node = {
      status: () => ({ role: 'leader', term: 2 }) as NodeStatus,
      read: async () => 1,
      async propose(data: Uint8Array) {
        const [result] = machine.apply([{ index: 1, term: 2, data }])
        return { index: 1, term: 2, result: result! }
      },
    }
    const options = { node, stateMachine: machine, environment: loop, electionTimeoutMs: 1_000 }
    using expiry = leaseExpiry({ ...options, report: warnThrough(undefined) }, deadlines)
    const check = (): Promise<number> => {
      loop.nowMs += 200
      for (const timer of loop.timers) timer()
      return loop.drain()
    }
    expect(await check()).toBeGreaterThan(0)
    while (loop.nowMs < 30_000) await check()
    expect(expiry.expired).toBe(IDS.length)
  })
})
