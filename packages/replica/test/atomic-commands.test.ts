import { inspect, isDeepStrictEqual, types } from 'node:util'
import { eventually } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { type Context, defineMachine, type Replica, testReplicas } from '../src/index.ts'
import { clusterOf, type Count } from './support.ts'

const initial = () => ({ users: new Map([['ada', { tags: ['a'] }]]), extra: null as unknown })
type State = ReturnType<typeof initial>

const running = (run: (context: Context<State>) => unknown) =>
  testReplicas(defineMachine({ initial, commands: { run } }))

function tryClone(value: unknown): unknown {
  try {
    return structuredClone(value)
  } catch {
    return null
  }
}
const isCollection = (value: unknown) => types.isMap(value) || types.isSet(value)

test.each<(state: State) => unknown>([
  (state) => tryClone([state.users]),
  (state) => isCollection(state.users),
  (state) => inspect(state, { depth: 5 }),
  (state) => isDeepStrictEqual(state.users, new Map([['ada', { tags: ['a', 'b'] }]])),
  (state) => Object.isFrozen(Object.freeze(state.users.get('ada'))),
])('built-in functions see the changes of a running command (case %#)', async (observe) => {
  const change = (state: State) => (state.users.get('ada')!.tags.push('b'), observe(state))
  const builtIns = [structuredClone, types.isMap, types.isSet]
  expect(await running(({ state }) => change(state)).commands.run()).toEqual(change(initial()))
  expect([structuredClone, types.isMap, types.isSet]).toEqual(builtIns)
})

test.each<[string, (state: State) => unknown]>([
  ['state.extra[0] is an instance of URL', (state) => (state.extra = [new URL('a:b')])],
  ['state.extra is a function', (state) => (state.extra = () => {})],
  ['is an object with a symbol as key', (state) => (state.extra = { [Symbol()]: 1 })],
  ['state.extra[0] is a hole', (state) => (state.extra = Array(1))],
  ['tags[1] is a hole', (state) => (state.users.get('ada')!.tags[2] = 'c')],
])('a command has no effect if %s', async (message, store) => {
  const { commands, read } = running(({ state }) => void store(state))
  await expect(commands.run()).rejects.toMatchObject({
    code: 'COMMAND_THREW',
    message: expect.stringContaining(message),
  })
  expect(await read((state) => state)).toEqual(initial())
})

test('a command may store an unsupported value in an object that it removes', async () => {
  const { commands, read } = running(({ state: { users } }) => {
    Object.assign(users.get('ada')!, { error: new Error('removed') })
    users.delete('ada')
  })
  await commands.run()
  expect(await read(({ users }) => users.size)).toBe(0)
})

const failing = (atomic: boolean) =>
  defineMachine({
    atomic,
    initial: () => ({ count: 0 }),
    commands: { fail: ({ state }) => void (++state.count && JSON.parse('')) },
  })

type Failing = Replica<ReturnType<typeof failing>>

/** Calls the failing command, and returns the count on each replica. */
async function failOn(...replicas: Failing[]): Promise<number[]> {
  await expect(replicas[0]!.commands.fail()).rejects.toMatchObject({ code: 'COMMAND_THREW' })
  return Promise.all(replicas.map(({ read }) => read(({ count }: Count) => count)))
}

test("a new cluster's first command is atomic", async () => {
  const run = clusterOf(['a', 'b', 'c'])
  const started = ['a', 'b', 'c'].map((address) => run(address, failing(true)))
  expect(await failOn(await Promise.race(started))).toEqual([0])
  await Promise.all(started)
})

test('atomicity changes only when all members agree, also across a crash', async () => {
  const run = clusterOf(['a', 'b'])
  let [a, b] = await Promise.all([run('a', failing(true)), run('b', failing(false))])
  expect(await failOn(a, b)).toEqual([1, 1])
  await eventually(() => expect(a.health().warnings.join()).toContain('atomic commands'))
  b = await run('b', failing(true))
  expect(await failOn(a, b)).toEqual([1, 1])
  a = await run('a', failing(false))
  expect(await failOn(a, b)).toEqual([1, 1])
  b = await run('b', failing(false))
  expect(await failOn(a, b)).toEqual([2, 2])
  run.crash('a')
  expect(await failOn(await run('a', failing(true)), b)).toEqual([3, 3])
  expect(run.logged('diverged')).toEqual([])
})

test('each version of a machine has its own atomic setting', async () => {
  const run = clusterOf(['a'], { electionTicks: 2 })
  const previous = failing(false)
  expect(await failOn(await run('a', previous))).toEqual([1])
  const next = defineMachine({ ...failing(true), version: 2, previous })
  expect(await failOn(await run('a', next))).toEqual([1])
})

test('a slow command is reported once, with the opt-out', async () => {
  const machine = defineMachine({
    initial: () => ({ list: Array(60_000).fill(1) }),
    commands: {
      peek: ({ state }) => state.list[0] === 0,
      scan: ({ state }) => state.list.includes(0),
      freeze: ({ state }) => void Object.freeze(state),
    },
  })
  const run = clusterOf(['a'], { electionTicks: 2 })
  const { peek, scan, freeze } = (await run('a', machine)).commands
  for (const command of [peek, scan, scan, freeze]) await command()
  expect(run.logged('slow-call')).toEqual([
    expect.stringMatching(/^scan is slow.*atomic: false/),
    expect.stringMatching(/^freeze is slow: it runs on a copy/),
  ])
})
