/** Tests how replicas recover from common development and deployment mistakes. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { inProcessNetwork } from '@coracle/cluster'
import { memoryStorage } from '@coracle/storage-memory'
import { eventually, virtualTime } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { decode } from '../src/codec/decode.ts'
import { type Context, defineMachine, type Machine, type Replica } from '../src/index.ts'
import { alarmOf, clusterOf, type Count, counter, directory, startInRealTime } from './support.ts'

type Add = (context: Context<Count>, by: number) => unknown

const withAdd = (add: Add) => defineMachine({ initial: counter.initial, commands: { add } })
const doubling = withAdd(({ state }, by) => (state.count += 2 * by))
const scaling = (factor: number) => withAdd(({ state }, by) => (state.count += factor * by))
const renamed = defineMachine({
  initial: counter.initial,
  commands: { plus: counter.commands.add },
})
const count = (replica: Pick<Replica<Count, unknown>, 'read'>) => replica.read((it) => it.count)
const THREE = ['a', 'b', 'c']

describe('a single-member cluster after an application code change', () => {
  /**
   * Runs two commands and crashes the replica. The second command is needed because its log entry
   * carries the checksum of the first command's result.
   */
  async function crashAfterCalls(machine: ReturnType<typeof withAdd>) {
    const run = clusterOf(['a'], { electionTicks: 2 })
    const { commands } = await run('a', machine)
    await commands.add(100)
    await commands.add(0)
    run.crash('a')
    return run
  }

  test('keeps its state after a clean shutdown', async () => {
    const run = clusterOf(['a'], { electionTicks: 2 })
    await (await run('a', counter)).commands.add(100)
    expect(await count(await run('a', doubling))).toBe(100)
    expect(await count(await run('a', renamed))).toBe(100)
  })

  test('keeps its state after a crash if the last snapshot is up to date', async () => {
    let snapshots = 0
    const run = clusterOf(['a'], {
      electionTicks: 2,
      snapshotAgeMs: 3_600_000,
      trace: (event) => event.type === 'snapshot-taken' && (snapshots = event.position.index),
    })
    const { commands, status } = await run('a', counter)
    await commands.add(100)
    const { appliedIndex } = status()
    await eventually(() => expect(snapshots).toBeGreaterThanOrEqual(appliedIndex))
    run.crash('a')
    expect(await count(await run('a', doubling))).toBe(100)
  })

  test('fails to start after a crash until the code is rolled back', async () => {
    const run = await crashAfterCalls(scaling(1))
    for (let attempt = 0; attempt < 2; attempt++)
      await expect(run('a', scaling(2))).rejects.toThrow(
        'replaying add produced a different outcome',
      )
    await expect(run('a', renamed)).rejects.toThrow('calls to add, which this code does not define')
    expect(await count(await run('a', scaling(1)))).toBe(100)
  })

  test("accepts different replay results when onDivergence is 'alarm'", async () => {
    const run = await crashAfterCalls(scaling(1))
    const accepted = await count(await run('a', scaling(2), { onDivergence: 'alarm' }))
    run.crash('a')
    expect([accepted, await count(await run('a', scaling(2)))]).toEqual([200, 200])
  })

  test('fails to start if it crashed immediately after running a command that has since changed', async () => {
    const run = clusterOf(['a'], { electionTicks: 2 })
    await (await run('a', counter)).commands.add(100)
    run.crash('a')
    await expect(run('a', doubling)).rejects.toThrow('add has changed')
  })

  test('the startup error suggests rolling back the code, not deleting the data', async () => {
    const run = await crashAfterCalls(counter)
    await expect(run('a', doubling)).rejects.toThrow(/^(?!.*delete).*start the previous code/)
  })

  describe('when the changed command returns nothing', () => {
    const silent = (factor: number) => withAdd(({ state }, by) => void (state.count += factor * by))
    const edited = withAdd(({ state }, by) => void (state.count += by + by))
    const refactored = withAdd(({ state }, by) => void (state.count = by + state.count))

    /**
     * Runs a command, waits until the state checksum is in the log, and then crashes the replica.
     */
    async function crashWhileIdle() {
      const run = clusterOf(['a'], { electionTicks: 2, checkIntervalMs: 3_600_000 })
      const { commands, read, status } = await run('a', silent(1))
      await commands.add(100)
      await read(() => 0, { consistency: { atLeast: status().appliedIndex + 1 } })
      run.crash('a')
      return run
    }

    test('fails to start if log replay produces a different state', async () => {
      const run = await crashWhileIdle()
      await expect(run('a', edited)).rejects.toThrow(
        /produces a different state: start the previous code/,
      )
      expect(await count(await run('a', silent(1)))).toBe(100)
    })

    test('starts if log replay produces the same state', async () => {
      const run = await crashWhileIdle()
      await (await run('a', refactored)).commands.add(1)
      run.crash('a')
      expect(await count(await run('a', refactored))).toBe(101)
      expect(run.logged('state-unverified')).toEqual([])
    })

    test('logs a warning if replay produces a different state although the command source is unchanged', async () => {
      const run = await crashWhileIdle()
      await run('a', silent(2))
      expect(run.logged('state-unverified')).toEqual([expect.stringContaining('a different state')])
    })
  })

  test('starts with a warning if a command result depends on the current date', async () => {
    const dated = withAdd(() => new Date().toDateString())
    const run = await crashAfterCalls(dated)
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 3 * 86_400_000 })
    onTestFinished(() => void vi.useRealTimers())
    await run('a', dated)
    expect(run.logged('state-unverified')).toEqual([expect.stringContaining('not deterministic')])
  })

  test('does not replace the global Date during replay', async () => {
    const seen = new Set<unknown>()
    const watching = (factor: number) => withAdd((_, by) => (seen.add(Date), factor * by))
    const run = await crashAfterCalls(watching(1))
    await expect(run('a', watching(2))).rejects.toThrow('a different outcome')
    expect([seen.size, seen.has(Date)]).toEqual([1, true])
  })

  test('starts with a warning if a command is nondeterministic', async () => {
    const rolling = withAdd(({ state }) => (state.count += Math.random()))
    const run = await crashAfterCalls(rolling)
    await run('a', rolling)
    expect(run.logged('state-unverified')).toEqual([expect.stringContaining('not deterministic')])
  })

  test('starts with a warning if the snapshot contained a frozen object', async () => {
    const constant = Object.freeze({ count: 0 })
    const machine = defineMachine({
      atomic: false,
      initial: () => ({ box: { count: 0 } }),
      commands: {
        reset: ({ state }) => void (state.box = constant),
        add: ({ state }) => ++state.box.count,
      },
    })
    let snapshotIndex = 0
    const run = clusterOf(['a'], {
      electionTicks: 2,
      snapshotBytes: 100_000,
      trace: (event) => event.type === 'snapshot-taken' && (snapshotIndex = event.position.index),
    })
    const { commands } = await run('a', machine)
    await commands.reset('x'.repeat(100_000) as never)
    await eventually(() => expect(snapshotIndex).toBeGreaterThan(0))
    for (let call = 0; call < 2; call++) await expect(commands.add()).rejects.toThrow('read only')
    run.crash('a')
    await run('a', machine)
    expect(run.logged('state-unverified')).toHaveLength(1)
  })

  test('adds new fields from initial() to the existing state', async () => {
    const run = clusterOf(['a'], { electionTicks: 2 })
    const commands = { drop: ({ state }: Context<{ old?: number }>) => delete state.old }
    const before = defineMachine({ initial: () => ({ old: 1, limits: { a: 1 } }), commands })
    const initial = () => ({ old: 1, limits: { a: 2, b: 2 }, tags: new Set(['new']) })
    await (await run('a', before)).commands.drop()
    const { read } = await run('a', defineMachine({ initial, commands }))
    expect(await read((state) => state)).toEqual({ limits: { a: 1, b: 2 }, tags: new Set(['new']) })
  })

  test('adds new fields from initial() during an upgrade that has no migration', async () => {
    const run = clusterOf(['a'], { electionTicks: 2 })
    await (await run('a', counter)).commands.add(1)
    const initial = (): Count & { tags?: string[] } => ({ count: 0, tags: [] })
    const next = defineMachine({ version: 2, previous: counter, initial, commands: {} })
    expect(await (await run('a', next)).read((state) => state)).toEqual({ count: 1, tags: [] })
  })

  test('starts with corrected code if only the shutdown snapshot found an unsupported value', async () => {
    const run = clusterOf(['a'], { electionTicks: 2, checkIntervalMs: 3_600_000 })
    const faulty = withAdd(({ state }, by) => {
      if (by === 1) Object.assign(state, { note: Symbol() })
      return (state.count += by)
    })
    const first = await run('a', { ...faulty, atomic: false })
    await first.commands.add(100)
    await first.commands.add(1)
    expect(first.status().alarms).toEqual([])
    expect(await count(await run('a', counter))).toBe(101)
    expect(run.logged('state-invalid')).toHaveLength(1)
  })

  test('can use a migration to remove an unsupported value from the state', async () => {
    const run = clusterOf(['a'], { electionTicks: 2 })
    const previous = defineMachine({
      atomic: false,
      initial: () => ({ users: {} as Record<string, object> }),
      commands: { put: ({ state }, name: string) => void (state.users[name] = { name }) },
    })
    const first = await run('a', previous)
    await Promise.all(['ada', '__proto__'].map((name) => first.commands.put(name)))
    expect(await alarmOf(first, 'state-invalid')).toContain('the key __proto__')
    const next = defineMachine({
      version: 2,
      previous,
      migrate: ({ users }) => ({ users: new Map(Object.entries(users)) }),
      initial: () => ({ users: new Map<string, object>() }),
      commands: {},
    })
    const { read, status } = await run('a', next)
    expect([await read(({ users }) => [...users.keys()]), status().alarms]).toEqual([['ada'], []])
  })
})

describe('backfilling new initial() fields into the state', () => {
  type Flags = { beta?: boolean }
  const commands = { drop: ({ state }: Context<Flags>) => delete state.beta }
  const plain = defineMachine({ initial: (): Flags => ({}), commands })
  const flagged = defineMachine({ initial: (): Flags => ({ beta: true }), commands })
  const next = { version: 2, previous: plain }

  /**
   * Runs the steps on one member of a two-member cluster and returns the final state. Each step is
   * either a state machine to deploy or `'drop'`, which deletes the `beta` field.
   */
  async function deploy(...steps: (Machine<Flags, typeof commands> | 'drop')[]) {
    const run = clusterOf(['a', 'b'])
    let [a] = await Promise.all([run('a', plain), run('b', plain)])
    for (const step of steps)
      if (step === 'drop') await a.commands.drop()
      else a = await run('a', step)
    return a.read((state) => state)
  }

  test('does not restore a deleted field when the code is redeployed', async () => {
    expect(await deploy(flagged, 'drop', plain, plain, flagged)).toEqual({})
    expect(await deploy(flagged, plain, 'drop', flagged)).toEqual({})
    const versioned = defineMachine({ ...flagged, ...next })
    expect(await deploy(versioned, 'drop', plain, versioned)).toEqual({})
  })

  test('backfills a field that was first introduced by a rolled-back upgrade', async () => {
    const migrating = defineMachine({ ...flagged, ...next, migrate: flagged.initial })
    expect(await deploy(migrating, plain, flagged)).toEqual({ beta: true })
  })

  test('backfills a field that is reintroduced after a migration removed it', async () => {
    const run = clusterOf(['a'], { electionTicks: 2 })
    await run('a', flagged)
    await run('a', defineMachine({ ...plain, ...next, migrate: plain.initial }))
    const { read } = await run('a', defineMachine({ ...flagged, version: 2 }))
    expect(await read((state) => state)).toEqual({ beta: true })
  })
})

test('rejects a new command until it is deployed to all members', async () => {
  const run = clusterOf(THREE)
  await Promise.all(THREE.map((address) => run(address, counter)))
  const added = defineMachine({
    ...counter,
    commands: { ...counter.commands, ...renamed.commands },
  })
  const a = await run('a', added)
  await run('b', added)
  await expect(a.commands.plus(1)).rejects.toMatchObject({ code: 'UPGRADE_PENDING' })
  await run('c', added)
  expect(await a.commands.plus(1)).toBe(1)
})

test('enforces maxResultBytes when many calls return the same large Map', async () => {
  const machine = defineMachine({
    initial: () => ({ map: new Map(Array.from({ length: 2_000 }, (_, at) => [at, at])) }),
    commands: { set: ({ state }, key: number) => state.map.set(key, key) },
  })
  const run = clusterOf(['a'], { electionTicks: 2, maxResultBytes: 100_000 })
  const { commands, read } = await run('a', machine)
  for (let call = 0; call < 20; call++) expect(await commands.set(0)).toHaveLength(2_000)
  expect(run.logged('result-large')).toEqual([expect.stringContaining('set returned')])
  const calls = await Promise.allSettled(Array.from({ length: 100 }, (_, at) => commands.set(~at)))
  expect(calls.filter(({ status }) => status === 'fulfilled')).toHaveLength(9)
  expect(calls[99]).toMatchObject({
    reason: { code: 'INVALID_RESULT', message: expect.stringContaining('set was applied') },
  })
  expect(await read(({ map }) => map.size)).toBe(2_100)
})

test('a member fetches the state from its peers if log replay gives different results', async () => {
  const run = clusterOf(THREE)
  const [a] = await Promise.all(THREE.map((address) => run(address, counter)))
  await a!.commands.add(100)
  await count(await run('c', counter))
  await a!.commands.add(1)
  await a!.commands.add(0)
  run.crash('c')
  expect(await count(await run('c', doubling))).toBe(101)
  expect(run.logged('code-differs').join()).toContain('needs a new version')
})

test('a diverged replica blocks reads during repair and dumps the diverged state to disk', async () => {
  const location = await directory()
  const shared = { founders: THREE, network: inProcessNetwork(memoryNetwork()) }
  const reads: Promise<number>[] = []
  let copy: unknown
  let factor = 2
  const [a, , c] = await Promise.all([
    startInRealTime(scaling(1), { ...shared, address: 'a', storage: memoryStorage() }),
    startInRealTime(scaling(1), { ...shared, address: 'b', storage: memoryStorage() }),
    startInRealTime(
      withAdd(({ state }, by) => (state.count += factor * by)),
      {
        ...shared,
        address: 'c',
        location,
        log({ message, readState }: { message: string; readState?: () => unknown }) {
          if (readState !== undefined) copy = [message, readState()]
          else if (message.includes('the majority state'))
            reads.push(c.read((state) => state.count, { consistency: { atLeast: 0 } }))
        },
      },
    ),
  ])
  await a.commands.add(100)
  await expect
    .poll(() => copy)
    .toEqual([expect.stringContaining('differed at state.count, and saves'), { count: 200 }])
  expect(new Set(await Promise.all(reads))).toEqual(new Set([100]))
  factor = 1
  expect(await c.commands.add(1)).toBe(101)
  await expect
    .poll(async () => decode(await readFile(join(location, '.diverged.cbor'))))
    .toMatchObject({ state: { count: 200 } })
})

test('yields to the event loop after applying a command with a large argument', async () => {
  let hasYielded = false
  const machine = defineMachine({
    initial: counter.initial,
    commands: {
      load: (_context, _text: string) => virtualTime().schedule(() => (hasYielded = true)),
    },
  })
  const { commands } = await clusterOf(['a'], { electionTicks: 2 })('a', machine)
  await commands.load('x'.repeat(200_000))
  expect(hasYielded).toBe(true)
})

test('accepts only calls with `shrinks: true` once the state exceeds maxStateBytes', async () => {
  const list = defineMachine({
    initial: () => ({ items: [] as string[] }),
    commands: {
      add: ({ state }, item: string) => state.items.push(item),
      clear: ({ state }) => void (state.items = []),
    },
  })
  const run = clusterOf(['a'], { electionTicks: 2, checkIntervalMs: 3_600_000 })
  const add = ({ commands }: Replica<typeof list>, idempotencyKey?: string) =>
    commands.add('x'.repeat(10_000), { idempotencyKey })
  const first = await run('a', list, { maxStateBytes: 45_000 })
  for (let call = 0; call < 5; call++) await add(first, `key ${call}`)
  await expect(add(first)).rejects.toThrow(/add was not applied.*@coracle\/tables/)
  expect(await add(first, 'key 4'), 'a retry gets its outcome').toBe(5)
  const second = await run('a', list, { maxStateBytes: 20_000 })
  await expect(add(second)).rejects.toMatchObject({ code: 'UNAVAILABLE' })
  await second.commands.clear(undefined, { shrinks: true })
  expect(await add(second)).toBe(1)
})

test('supports read-your-writes on another member, and logs stack traces for timer errors', async () => {
  const run = clusterOf(['a', 'b'])
  const machine = defineMachine({
    initial: counter.initial,
    commands: { add: ({ state, timers }) => timers.set(`${++state.count}`, 0) },
    onTimer: () => JSON.parse(''),
  })
  const [a, b] = await Promise.all([run('a', machine), run('b', machine)])
  await a.commands.add()
  const consistency = { atLeast: a.status().appliedIndex }
  expect(await b.read((state) => state.count, { consistency })).toBe(1)
  await eventually(() => expect(run.logged('timer-failed')[0]).toContain('mistakes.long.test.ts'))
})
