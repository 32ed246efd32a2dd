import { virtualWorld } from '@coracle/test-clock'
import { describe, expect, test } from 'vitest'
import { encodeRecordCommand } from '../src/cluster/record-codec.ts'
import {
  type AutoCompaction,
  encodeCommand,
  kvStateMachine,
  type KvStateMachine,
} from '../src/index.ts'
import { autoCompactor, type CompactorOptions } from '../src/maintenance/auto-compaction.ts'
import { checkAutoCompaction } from '../src/maintenance/compaction-policy.ts'

const HOUR_MS = 3_600_000

interface TestMember extends Disposable {
  readonly stateMachine: KvStateMachine
  /** The leader's id. This member is `a`. */
  leader: string | null
  /** Whether proposals succeed. */
  isUp: boolean
  /** The number of times that a timer has fired. */
  checks: number
  put(): void
  recordLastWrite(): void
  /** Restarts the member. The wall clock advances by `downMs` during the restart. */
  restart(downMs: number): Promise<void>
  pass(ms: number): Promise<void>
}

function startMember(policy: AutoCompaction): TestMember {
  const { environment, clock } = virtualWorld()
  const stateMachine = kvStateMachine()
  let index = 0
  const apply = (data: Uint8Array): unknown =>
    stateMachine.apply([{ index: ++index, term: 1, data }])
  const leadership = { leader: 'a' as string | null }
  let totalDownMs = 0
  const status = () => ({ role: leadership.leader === 'a' ? 'leader' : 'follower', term: 1 })
  const node = {
    status,
    read: () => clock.sleep(1),
    async *watch() {
      yield status()
    },
  }
  const options = {
    environment: {
      now: () => environment.now(),
      every: (intervalMs: number, beat: () => void) =>
        environment.every(intervalMs, () => {
          member.checks += 1
          beat()
        }),
    },
    stateMachine,
    node: node as unknown as CompactorOptions['node'],
    timeOfDay: () => environment.now() + totalDownMs,
    propose: async (command: Uint8Array) => {
      if (!member.isUp) throw new Error('no majority')
      apply(command)
    },
  }
  const start = (): Disposable => autoCompactor(options, policy)
  let compactor = start()
  const member: TestMember = {
    stateMachine,
    isUp: true,
    checks: 0,
    get leader() {
      return leadership.leader
    },
    set leader(id) {
      leadership.leader = id
    },
    recordLastWrite() {
      apply(
        encodeRecordCommand('lastWrite', {
          revision: stateMachine.revision,
          at: options.timeOfDay(),
        }),
      )
    },
    put() {
      const key = new TextEncoder().encode('k')
      const request = { key, value: key }
      apply(encodeCommand({ type: 'put', request }))
    },
    async restart(downMs) {
      compactor[Symbol.dispose]()
      totalDownMs += downMs
      compactor = start()
      await clock.sleep(2)
    },
    async pass(ms) {
      await clock.sleep(ms)
      // Run any other timers that are due at the same instant.
      await clock.sleep(0)
    },
    [Symbol.dispose]: () => compactor[Symbol.dispose](),
  }
  return member
}

describe('periodic mode', () => {
  const policy: AutoCompaction = { mode: 'periodic', retentionMs: HOUR_MS }

  test('compacts history shortly after the retention period has passed', async () => {
    using member = startMember(policy)
    member.put()
    const old = member.stateMachine.revision
    await member.pass(HOUR_MS / 2)
    member.put()
    member.put()
    await member.pass(HOUR_MS / 2)
    expect(member.stateMachine.compactRevision).toBe(-1)
    await member.pass(HOUR_MS / 10)
    expect(member.stateMachine.compactRevision).toBe(old)
    await member.pass(HOUR_MS)
    expect(member.stateMachine.compactRevision).toBe(old + 2)
  })

  test('only the leader compacts, and compaction continues after a leader change', async () => {
    using member = startMember(policy)
    member.leader = 'b'
    member.put()
    const old = member.stateMachine.revision
    await member.pass(3 * HOUR_MS)
    expect(member.stateMachine.compactRevision).toBe(-1)
    member.leader = 'a'
    await member.pass(HOUR_MS / 10)
    expect(member.stateMachine.compactRevision).toBe(old)
  })

  test.each([
    { lifeMs: HOUR_MS / 2, downMs: 0 },
    { lifeMs: 0, downMs: HOUR_MS / 2 },
  ])(
    'compaction still runs when the member restarts frequently (timing: %o)',
    async ({ lifeMs, downMs }) => {
      using member = startMember(policy)
      const { stateMachine } = member
      for (let life = 0; life < 30; life++) {
        member.put()
        await member.pass(lifeMs)
        await member.restart(downMs)
        // The test writes one revision every 30 minutes, so a one-hour retention must keep at least
        // two revisions.
        if (stateMachine.compactRevision > 0)
          expect(stateMachine.revision - stateMachine.compactRevision).toBeGreaterThanOrEqual(2)
        expect(stateMachine.revision - Math.max(1, stateMachine.compactRevision)).toBeLessThan(9)
      }
    },
  )

  test('a forward clock jump does not cause recent history to be compacted', async () => {
    using member = startMember(policy)
    member.put()
    await member.restart(0)
    await member.pass(HOUR_MS - HOUR_MS / 60)
    await member.restart(HOUR_MS)
    expect(member.stateMachine.compactRevision).toBe(-1)
  })

  test('compaction continues after a backward clock jump', async () => {
    using member = startMember(policy)
    member.put()
    for (const downMs of [0, -1_000 * HOUR_MS, 2 * HOUR_MS]) await member.restart(downMs)
    expect(member.stateMachine.compactRevision).toBe(2)
  })

  test('a failed compaction is retried', async () => {
    using member = startMember(policy)
    member.put()
    member.isUp = false
    await member.pass(2 * HOUR_MS)
    expect(member.stateMachine.compactRevision).toBe(-1)
    member.isUp = true
    await member.pass(HOUR_MS / 10)
    expect(member.stateMachine.compactRevision).toBe(2)
  })
})

describe.each([
  { policy: { mode: 'periodic', retentionMs: HOUR_MS }, kept: 0 },
  { policy: { mode: 'revision', retention: 1 }, kept: 1 },
] as const)('a fully compacted store in $policy.mode mode', ({ policy, kept }) => {
  async function startCompacted(): Promise<TestMember> {
    const member = startMember(policy)
    member.put()
    await member.pass(2 * HOUR_MS)
    expect(member.stateMachine.compactRevision).toBe(2 - kept)
    member.checks = 0
    return member
  }

  test('has no timer until the next write, even if it is read', async () => {
    using member = await startCompacted()
    member.stateMachine.range({ key: Uint8Array.of(1) })
    await member.pass(2 * HOUR_MS)
    expect(member.checks).toBe(0)
    member.put()
    await member.pass(2 * HOUR_MS)
    expect(member.stateMachine.compactRevision).toBe(3 - kept)
  })

  test('compacts the history of a restored snapshot', async () => {
    using member = await startCompacted()
    using source = startMember(policy)
    for (let count = 0; count < 5; count++) source.put()
    await member.stateMachine.restore(source.stateMachine.snapshot())
    await member.pass(2 * HOUR_MS)
    expect(member.stateMachine.compactRevision).toBe(6 - kept)
  })
})

test('a write after an idle period keeps its history for the entire retention period', async () => {
  using member = startMember({ mode: 'periodic', retentionMs: HOUR_MS })
  await member.pass(5 * HOUR_MS)
  member.put()
  await member.pass(HOUR_MS)
  expect(member.stateMachine.compactRevision).toBe(1)
  await member.pass(HOUR_MS / 5)
  expect(member.stateMachine.compactRevision).toBe(2)
})

test('revision mode retains the configured number of revisions', async () => {
  using member = startMember({ mode: 'revision', retention: 10 })
  for (let count = 0; count < 30; count++) member.put()
  await member.pass(HOUR_MS / 6)
  expect(member.stateMachine.compactRevision).toBe(member.stateMachine.revision - 10)
})

test('revision mode compacts immediately after an election', async () => {
  using member = startMember({ mode: 'revision', retention: 1 })
  for (let count = 0; count < 3; count++) member.put()
  await member.restart(0)
  expect(member.stateMachine.compactRevision).toBe(member.stateMachine.revision - 1)
})

test.each([
  { mode: 'periodic', retentionMs: 0 },
  { mode: 'periodic', retentionMs: 1.5 },
  { mode: 'revision', retention: 0 },
] satisfies AutoCompaction[])('rejects an invalid auto-compaction policy (%j)', (policy) => {
  expect(() => checkAutoCompaction(policy)).toThrow(RangeError)
})

test('auto-compaction is paused while replicating from a migration source', async () => {
  using member = startMember({ mode: 'revision', retention: 1 })
  const request = { id: 'following', name: '', clientUrls: [] }
  member.stateMachine.apply([
    { index: 1, term: 1, data: encodeCommand({ type: 'publish-member', request }) },
  ])
  for (let i = 0; i < 5; i++) member.put()
  await member.pass(HOUR_MS)
  expect(member.stateMachine.compactRevision).toBe(-1)
})

test.each([
  [{ isFromEtcd: true, unlessFromEtcd: true }, false],
  [{ isFromEtcd: true, unlessFromEtcd: false }, true],
  [{ isFromEtcd: false, unlessFromEtcd: true }, true],
])(
  'unlessFromEtcd disables compaction only for data imported from etcd (%o, compacted: %s)',
  async ({ isFromEtcd, unlessFromEtcd }, isCompacted) => {
    using member = startMember({ mode: 'periodic', retentionMs: HOUR_MS, unlessFromEtcd })
    member.put()
    // The id is hard-coded, because it must stay compatible with data written by earlier releases.
    const request = { id: 'from etcd', name: '', clientUrls: [] }
    const data = encodeCommand({ type: 'publish-member', request })
    if (isFromEtcd) member.stateMachine.apply([{ index: 2, term: 1, data }])
    await member.pass(2 * HOUR_MS)
    expect(member.stateMachine.compactRevision > 0).toBe(isCompacted)
  },
)

test('an old time of the last write does not compact the writes that followed its record', async () => {
  using member = startMember({ mode: 'periodic', retentionMs: HOUR_MS })
  await member.pass(10)
  member.put()
  member.recordLastWrite()
  const { revision } = member.stateMachine
  member.leader = 'b'
  await member.restart(3 * HOUR_MS)
  member.put()
  member.leader = 'a'
  await member.restart(0)
  expect(member.stateMachine.compactRevision).toBe(revision)
})
