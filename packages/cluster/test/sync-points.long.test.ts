import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer, json } from 'node:stream/consumers'
import type { StateMachine } from '@coracle/raft-core'
import { eventually, freeAddresses } from '@coracle/tooling-test-support'
import { beforeEach, describe, expect, test } from 'vitest'
import { bootstrapMember, type LogEvent, recoverMember, restoreBackup } from '../src/index.ts'
import { COMMAND, startInRealTime } from './support.ts'

let root = ''

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'coracle-sync-points-'))
  return () => rm(root, { recursive: true })
})

/** A counter in a database. Opening it again loses the commands after the last sync point. */
class Database {
  synced = { count: 0, durableIndex: 0, syncPoint: null as string | null }
  snapshots = 0
  failure: Error | null = null

  open(): StateMachine<number> {
    let state = { ...this.synced }
    const encode = async function* (captured: typeof state) {
      yield Buffer.from(JSON.stringify(captured))
    }
    return {
      ...state,
      apply: (commands) =>
        commands.map(({ index }) => {
          state = { ...state, count: state.count + 1, durableIndex: index }
          return state.count
        }),
      saveSyncPoint: async (syncPoint) => {
        this.synced = state = { ...state, syncPoint }
      },
      snapshot: () => {
        if (this.failure !== null) throw this.failure
        this.snapshots += 1
        return encode(state)
      },
      async restore(chunks) {
        state = (await json(chunks)) as typeof state
      },
    }
  }
}

function gate(): { readonly opened: Promise<void>; open(): void } {
  let open = (): void => {}
  const opened = new Promise<void>((resolve) => (open = resolve))
  return { opened, open }
}

test('recoverMember asks for the state machine of a member with sync points', async () => {
  const [database, location] = [new Database(), join(root, 'a')]
  const options = { location, snapshotEntries: 5, keepEntries: 0 }
  const member = await startInRealTime({ ...options, stateMachine: database.open() })
  for (let n = 0; n < 10; n++) await member.node.propose(COMMAND)
  await eventually(() => expect(member.node.status().firstIndex).toBeGreaterThan(5))
  await member.close()

  const error = await recoverMember({ location }).catch((reason: unknown) => reason)
  expect(error).toMatchObject({
    code: 'STATE_MISSING',
    message: expect.stringContaining('stateMachine'),
  })
  await recoverMember({ location, stateMachine: database.open() })
  const { node } = await startInRealTime({ ...options, stateMachine: database.open() })
  expect((await node.propose(COMMAND)).result).toBe(11)
})

describe.each([false, true])('with workerThread: %s', (workerThread) => {
  const start = (name: string, database: Database, options = {}) =>
    startInRealTime({
      workerThread,
      location: join(root, name),
      stateMachine: database.open(),
      snapshotEntries: 5,
      keepEntries: 0,
      ...options,
    })

  test('every initial member receives imported data, and one can be recovered', async () => {
    const existing = new Database()
    existing.synced.count = 100
    await bootstrapMember({ stateMachine: existing.open(), location: join(root, '1') })
    const founders = await freeAddresses(3)
    const databases = founders.map(() => new Database())
    const members = await Promise.all(
      founders.map((address, at) =>
        start(`${at}`, databases[at]!, { address, founders, secret: 's'.repeat(32) }),
      ),
    )
    for (const [at, { node }] of members.entries())
      expect((await node.propose(COMMAND)).result).toBe(101 + at)
    await members[2]!.node.read()
    await Promise.all(members.map((member) => member.close()))

    await recoverMember({ location: join(root, '2'), stateMachine: databases[2]!.open() })
    const { node } = await start('2', databases[2]!, {
      address: founders[2],
      founders,
      secret: 's'.repeat(32),
    })
    expect((await node.propose(COMMAND)).result).toBe(104)
  })

  test('only a backup takes a snapshot, and it restores into an empty database', async () => {
    const database = new Database()
    const first = await start('original', database)
    for (let n = 0; n < 22; n++) await first.node.propose(COMMAND)
    await eventually(() => expect(first.node.status().firstIndex).toBeGreaterThan(15))
    await first.close()
    const member = await start('original', database)
    expect((await member.node.propose(COMMAND)).result).toBe(23)
    expect(database.snapshots).toBe(0)

    const backup = await buffer(member.backup())
    await member.node.propose(COMMAND)
    await member.node.snapshot()
    await member.close()
    await restoreBackup(backup, { location: join(root, 'restored') })
    await expect(start('restored', database)).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
    const restored = await start('restored', new Database())
    expect((await restored.node.propose(COMMAND)).result).toBe(24)
  })

  test('a restore of a backup is resumed after a crash before its sync point', async () => {
    const original = await start('original', new Database())
    await original.node.propose(COMMAND)
    await restoreBackup(await buffer(original.backup()), { location: join(root, 'restored') })
    const database = new Database()
    const stateMachine: StateMachine<number> = {
      ...database.open(),
      async restore(chunks) {
        database.synced = (await json(chunks)) as Database['synced']
        throw new Error('crash')
      },
    }
    await expect(start('restored', database, { stateMachine })).rejects.toThrow('crash')
    const { node } = await start('restored', database)
    expect((await node.propose(COMMAND)).result).toBe(2)
  })

  test('a command that a late snapshot includes is not applied again', async () => {
    const location = join(root, 'a')
    const [begun, applied] = [gate(), gate()]
    const open = (): StateMachine<number> => {
      let state = { count: 0, index: 0 }
      async function* readLate(): AsyncGenerator<Uint8Array> {
        begun.open()
        await applied.opened
        yield Buffer.from(JSON.stringify(state))
      }
      return {
        get durableIndex() {
          return state.index
        },
        apply: (commands) =>
          commands.map(({ index }) => (state = { count: state.count + 1, index }).count),
        snapshot: () => readLate(),
        async restore(chunks) {
          state = (await json(chunks)) as typeof state
        },
      }
    }
    const first = await startInRealTime({ workerThread, location, stateMachine: open() })
    const snapshot = first.node.snapshot()
    await begun.opened
    await first.node.propose(COMMAND)
    applied.open()
    await snapshot
    await first.close()

    const { node } = await startInRealTime({ workerThread, location, stateMachine: open() })
    expect((await node.propose(COMMAND)).result).toBe(2)
  })

  test.each(['generator', 'function'])('close() finishes if a snapshot %s hangs', async (kind) => {
    const begun = gate()
    async function* hang(): AsyncGenerator<Uint8Array> {
      begun.open()
      yield await new Promise<never>(() => {})
    }
    const database = new Database()
    const snapshot = kind === 'generator' ? hang : () => hang()
    const member = await start('a', database, { stateMachine: { ...database.open(), snapshot } })
    const outcome = member.node.snapshot().catch((error: unknown) => error)
    await begun.opened
    await member.close()
    expect(await outcome).toMatchObject({ code: 'STOPPED' })
  })

  test('an error from apply names the entry', async () => {
    const database = new Database()
    const stateMachine = { ...database.open(), apply: () => JSON.parse('poison') }
    const member = await start('a', database, { stateMachine })
    await expect(member.node.propose(COMMAND)).rejects.toMatchObject({ code: 'STOPPED' })
    expect(String(await member.node.stopped)).toMatch(/JSON \(while applying log entry 3\)$/)
    await Promise.allSettled([member.close()])
  })

  test('a failed snapshot fails the backup, and is logged', async () => {
    const database = new Database()
    database.failure = new Error('ENOSPC')
    const events: LogEvent[] = []
    const member = await start('a', database, { log: (event: LogEvent) => events.push(event) })
    await expect(buffer(member.backup())).rejects.toMatchObject({ code: 'UNAVAILABLE' })
    expect((await member.node.propose(COMMAND)).result).toBe(1)
    await eventually(() =>
      expect(events).toContainEqual(expect.objectContaining({ type: 'snapshot-failed' })),
    )
  })
})
