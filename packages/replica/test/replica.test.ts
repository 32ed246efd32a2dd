import { memoryStorage } from '@coracle/storage-memory'
import { eventually } from '@coracle/test-clock'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { defineMachine, type ReplicaOptions, startReplica } from '../src/index.ts'
import { alarmOf, clusterOf, counter, directory, start } from './support.ts'

const box = defineMachine({
  initial: () => ({ value: null as unknown }),
  commands: {
    set: ({ state }, value: unknown) => (state.value = value),
    spoil: ({ state }) => void (state.value = [() => {}]),
    roll: ({ state }) => void (state.value = Math.random()),
  },
})

const total = defineMachine({
  version: 2,
  initial: () => ({ total: 0n }),
  commands: {
    add: ({ state }, by: number) => Number((state.total += BigInt(by))),
    double: ({ state }) => (state.total *= 2n),
  },
})
const upgrade = defineMachine({
  ...total,
  previous: counter,
  migrate: ({ count }) => ({ total: BigInt(count) }),
})

test('a standalone replica keeps its state across a restart', async () => {
  const location = await directory()
  const first = await startReplica(counter, { location })
  const [count] = await Promise.all([first.commands.add(2), first.close(), first.close()])
  expect([count, await first.stopped]).toEqual([2, null])
  await expect(first.commands.add(1)).rejects.toMatchObject({ code: 'UNAVAILABLE' })
  await using second = await startReplica(counter, { location })
  expect(await second.commands.add(3)).toBe(5)
})

test('mutating a command argument or a returned value does not affect the state', async () => {
  const { commands, read } = await start(box, { storage: memoryStorage() })
  const argument = [1]
  const result = commands.set(argument)
  argument.push(2)
  for (const list of [await result, await read((state) => state.value)]) (list as number[]).push(3)
  expect(await read((state) => state.value)).toEqual([1])
})

test('a rejected or aborted call does not affect other calls', async () => {
  const { commands } = await start(box, { storage: memoryStorage(), maxPendingCalls: 4 })
  const stop = new AbortController()
  const calls = [
    commands.set(1),
    commands.set({ f() {} }),
    commands.set('x'.repeat(3 << 20)),
    commands.set(2, { signal: stop.signal }),
    commands.set(3),
    commands.set(4),
  ]
  stop.abort('enough')
  expect(await Promise.all(calls.map((call) => call.catch(String)))).toEqual([
    1,
    expect.stringContaining('TypeError: set: argument.f is a function'),
    expect.stringContaining('RangeError: the argument is too large'),
    'enough',
    3,
    expect.stringContaining('4 calls are already pending'),
  ])
  expect(await commands.set(5)).toBe(5)
})

test('watch yields changed values until it is aborted or the replica closes', async () => {
  const replica = await start(counter, { storage: memoryStorage() })
  const stop = new AbortController()
  const follow = (options = {}) =>
    replica.watch(({ count }) => [count > 1], options)[Symbol.asyncIterator]()
  const [values, aborted] = [follow(), follow({ signal: stop.signal })]
  expect((await values.next()).value).toEqual([false])
  const next = values.next()
  await replica.commands.add(1)
  await replica.commands.add(1)
  expect((await next).value).toEqual([true])
  await aborted.next()
  const waiting = aborted.next()
  stop.abort('enough')
  await expect(waiting).rejects.toBe('enough')
  expect((await Promise.all([values.next(), replica.close()]))[0].done).toBe(true)
})

test('reads fail when the cluster has no quorum', async () => {
  const run = clusterOf(['a', 'b'], { requestTimeoutTicks: 1_000, maxPendingReads: 2 })
  const [a, b] = await Promise.all([run('a', counter, { timeoutMs: 50 }), run('b', counter)])
  await b.close()
  const reads = [1, 2, 3].map(() => a.read(({ count }) => count).catch((error) => error))
  const [first, , third] = await Promise.all(reads)
  expect(first).toMatchObject({ code: 'UNAVAILABLE', message: 'no majority replied within 50 ms' })
  expect(first.cause, 'the Raft read is still pending').toBeUndefined()
  expect(third.message).toContain('2 reads are already pending')
  expect(await a.read(({ count }) => count, { consistency: { atLeast: 0 } })).toBe(0)
})

test('an unencodable or large state raises an alarm without stopping the replica', async () => {
  const run = clusterOf(['a'], { snapshotEntries: 1, electionTicks: 2, warnStateBytes: 5_000 })
  const unchecked = { ...box, atomic: false }
  await (await run('a', unchecked)).commands.spoil()
  const replica = await run('a', unchecked)
  expect(await alarmOf(replica, 'state-invalid')).toContain('state.value[0] is a function')
  await replica.commands.set('x'.repeat(5_000))
  await alarmOf(replica, 'state-large')
  await replica.commands.set(null)
  await eventually(() => expect(replica.status().alarms).toEqual([]))
})

test('a restart does not log alarms that were already cleared', async () => {
  const run = clusterOf(['a'], { electionTicks: 2, warnStateBytes: 5_000 })
  const first = await run('a', box)
  await first.commands.set('x'.repeat(5_000))
  await alarmOf(first, 'state-large')
  await first.commands.set(null)
  await eventually(() => expect(first.status().alarms).toEqual([]))
  const logged: string[] = []
  const log: ReplicaOptions['log'] = ({ type }) => void logged.push(type)
  await run('a', box, { log })
  expect(logged).not.toContain('state-large')
  await run('a', box, { log, warnStateBytes: 1 })
  expect(logged).toContain('state-large')
})

test('a call rejects with INVALID_RESULT if its result is too large or cannot be encoded', async () => {
  const results = {
    url: () => new URL('https://example.com'),
    getter: () => Object.defineProperty({}, 'a', { enumerable: true, get: () => JSON.parse('') }),
    large: () => 'x'.repeat(2_000),
  }
  const machine = defineMachine({
    initial: counter.initial,
    commands: { run: ({ state }, name: keyof typeof results) => (state.count++, results[name]()) },
  })
  const run = clusterOf(['a'], { electionTicks: 2, maxResultBytes: 1_000 })
  const { commands, read } = await run('a', machine)
  for (const name of ['url', 'getter', 'large', 'url'] as const) {
    const error = await commands.run(name, { idempotencyKey: name }).catch((it: unknown) => it)
    expect(error).toBeInstanceOf(TypeError)
    expect(error).toHaveProperty('code', 'INVALID_RESULT')
  }
  expect(await read(({ count }) => count)).toBe(3)
})

test('the old state machine version stays active until all members are upgraded', async () => {
  const run = clusterOf(['a', 'b', 'c'])
  await Promise.all(['a', 'b', 'c'].map((address) => run(address, counter)))
  await run('b', upgrade)
  const a = await run('a', upgrade)
  expect(await a.commands.add(2)).toBe(2)
  expect(await a.read((state) => state.total)).toBe(2n)
  expect(await alarmOf(a, 'upgrade-waiting')).toContain('waiting for c')
  const double = () => a.commands.double(undefined, { idempotencyKey: 'k' })
  await expect(double()).rejects.toMatchObject({ code: 'UPGRADE_PENDING' })
  await run('c', upgrade)
  expect(await eventually(double)).toBe(4n)
  await expect(run('c', counter)).rejects.toMatchObject({ code: 'VERSION_MISSING' })
})

test.each(['closed', 'crashed'])(
  'the health report warns that an upgrade is waiting for a %s member',
  async (how) => {
    const run = clusterOf(['a', 'b', 'c'], { checkIntervalMs: 1e9 })
    const [, , c] = await Promise.all(['a', 'b', 'c'].map((address) => run(address, counter)))
    await run('b', upgrade)
    const a = await run('a', upgrade)
    const fetchWarnings = async () => (await a.fetchHealth()).warnings.join()
    expect(await fetchWarnings()).not.toContain('version 2')
    if (how === 'closed') await c!.close()
    else run.crash('c')
    await eventually(async () =>
      expect(await fetchWarnings()).toContain('version 2 is waiting for c'),
    )
  },
)

test('a failed migration leaves the state unchanged, so a corrected migration succeeds', async () => {
  const run = clusterOf(['a'], { electionTicks: 2 })
  await (await run('a', counter)).commands.add(1)
  await expect(run('a', total)).rejects.toThrow('keep it as `previous`')
  const broken = defineMachine({
    ...total,
    previous: counter,
    migrate: (state) => ({ total: BigInt((state.count += 0.5)) }),
  })
  await expect(run('a', broken)).rejects.toThrow('cannot be migrated from version 1 to 2')
  const { commands, status } = await run('a', upgrade)
  expect(status().version).toBe(2)
  expect(await commands.double()).toBe(2n)
  run.crash('a')
  expect(await (await run('a', total)).commands.double()).toBe(4n)
})

test('a migration that mutates its argument does not affect the live state', async () => {
  const run = clusterOf(['a', 'b'])
  await Promise.all([run('a', counter), run('b', counter)])
  const inPlace = defineMachine({
    ...total,
    previous: counter,
    migrate: (state) => ({ total: BigInt((state.count += 10)) }),
  })
  const { commands, read } = await run('a', inPlace)
  await commands.add(1)
  // Until `b` is upgraded, reads on `a` use a migrated copy of the state.
  expect(await read((state) => state.total)).toBe(11n)
  expect(await commands.add(1)).toBe(2)
})

test('keeps the old version running if a migration starts failing mid-rollout', async () => {
  const run = clusterOf(['a', 'b'])
  await Promise.all([run('a', counter), run('b', counter)])
  const a = await run('a', upgrade)
  await a.commands.add(0.5)
  await expect(run('b', upgrade)).rejects.toMatchObject({ code: 'VERSION_MISSING' })
  const b = await run('b', counter)
  expect(await b.commands.add(0.5)).toBe(1)
  expect((await run('b', upgrade)).status().version).toBe(2)
})

test('onDivergence controls whether a diverged replica stops or raises an alarm', async () => {
  const run = clusterOf(['a', 'b', 'c'])
  const [a] = await Promise.all(['a', 'b', 'c'].map((address) => run(address, counter)))
  const changed = defineMachine({
    ...counter,
    commands: { add: ({ state }, by: number) => (state.count -= by) },
  })
  const { stopped } = await run('c', changed, { onDivergence: 'stop' })
  await a!.commands.add(1)
  expect(await stopped).toMatchObject({ code: 'DIVERGED' })
  const kept = await run('c', changed, { onDivergence: 'alarm' })
  expect(await alarmOf(kept, 'diverged')).toContain('differs')
  expect(await kept.read(({ count }) => count)).toBe(-1)
  expect(await a!.commands.add(1)).toBe(2)
})

test("diverged replicas adopt the leader's state if no majority agrees", LONG, async () => {
  const run = clusterOf(['a', 'b'])
  const replicas = await Promise.all([run('a', box), run('b', box)])
  await replicas[0].commands.roll()
  await eventually(() => expect(run.logged('diverged').join()).toContain('chosen by the leader'))
  await eventually(() => expect(replicas.flatMap((replica) => replica.status().alarms)).toEqual([]))
  const [first, second] = await Promise.all(replicas.map(({ read }) => read(({ value }) => value)))
  expect(first).toBe(second)
})

test('a null or invalid AbortSignal does not affect other calls in the batch', async () => {
  const { commands } = await start(counter, { storage: memoryStorage() })
  const signals = [null, { throwIfAborted() {} }, undefined] as never[]
  const calls = signals.map((signal, at) => commands.add(10 ** at, { signal }))
  expect(await Promise.allSettled(calls)).toMatchObject([
    { value: 1 },
    { reason: expect.any(TypeError) },
    { value: 101 },
  ])
})

test.each(['wallClock', 'log'])(
  'startReplica() rejects if the %s option is not a function',
  async (name) => {
    await expect(start(counter, { storage: memoryStorage(), [name]: 1 })).rejects.toThrow(
      `${name} must be a function`,
    )
  },
)
