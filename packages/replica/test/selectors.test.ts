import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import { memoryStorage } from '@coracle/storage-memory'
import { virtualTime } from '@coracle/tooling-virtual-time'
import { expect, test } from 'vitest'
import { pack, unpack } from '../src/codec/packed.ts'
import { defineMachine } from '../src/index.ts'
import { ReadOnly } from '../src/select/read-only.ts'
import { clusterOf, start } from './support.ts'

function createState() {
  const ada = { name: 'ada', tags: ['b', 'a'], since: new Date(1_001) }
  return {
    users: new Map([['ada', ada]]),
    ranks: new Map([[ada, 1]]),
    admins: new Set([ada]),
    scores: Array.from({ length: 20_000 }, (_, at) => -at),
    limits: Object.freeze({ nested: {} }),
    bytes: Buffer.of(1),
  }
}

type Selector = (state: ReturnType<typeof createState>) => unknown

test.each<[string, Selector]>([
  ['calls state.scores.sort()', (state) => state.scores.sort((a, b) => a - b)],
  ['calls state.users.get("ada").tags.push()', (state) => state.users.get('ada')!.tags.push('c')],
  ['sets state.users.get("ada").name', ({ users }) => users.forEach((user) => (user.name = ''))],
  ['sets state.scores[0]', ({ scores }) => Array.prototype.fill.call(scores, 0)],
  ['calls state.admins.clear()', ({ admins }) => admins.clear()],
  ['deletes state.bytes', (state) => Reflect.deleteProperty(state, 'bytes')],
  ['calls state.scores.pop()', ({ scores }) => scores.includes(1) || scores.pop()],
  ['freezes state.users', ({ users }) => Object.freeze(users)],
])('a selector that %s is refused, and changes nothing', (message, selector) => {
  const state = createState()
  expect(() => new ReadOnly().select(state, selector)).toThrow(`the selector ${message}`)
  assert.deepEqual(pack(state, 'state'), pack(createState(), 'state'))
})

test.each<Selector>([
  (state) => ({ ...state, scores: state.scores.slice(0, 2) }),
  ({ users, ranks, admins }) => [...users.values()].map((it) => [ranks.get(it), admins.has(it)]),
  ({ users, admins }) => [
    [...admins].includes(users.get('ada')!),
    users instanceof Map,
    users.size,
  ],
  ({ users }) => [new Map(users), Object.fromEntries(users), [...users.keys()]],
  ({ users }) => JSON.stringify(users.get('ada')) + users.get('ada')!.since.getTime(),
  ({ users }) => structuredClone(users),
  ({ users, ranks }) => isDeepStrictEqual(users, ranks),
  ({ admins }) => isDeepStrictEqual(admins, createState().admins),
  ({ users }) => [...users.get('ada')!.tags].sort().concat(users.get('ada')!.tags),
  ({ scores }) => scores.reduce((sum, score) => sum + score),
  ({ limits, bytes }) => [limits.nested, bytes.toString('hex')],
])('selector %# gives what it would on the state itself', (selector) => {
  const { value, resolve } = new ReadOnly().select(createState(), selector)
  expect(unpack(pack(value, 'selection', { resolve }))).toEqual(selector(createState()))
})

test('a selector runs once, also if it reads much or throws', () => {
  const [readOnly, state] = [new ReadOnly(), createState()]
  const seen: number[] = []
  const sum: Selector = ({ scores }) => scores.forEach((score) => seen.push(score))
  readOnly.select(state, sum)
  readOnly.select(state, sum)
  const failing: Selector = () => (seen.push(0), JSON.parse(''))
  expect(() => readOnly.select(state, failing)).toThrow(SyntaxError)
  expect(seen).toHaveLength(40_001)
})

test('only the first run of a selector that needs the state itself is repeated', () => {
  const [readOnly, state] = [new ReadOnly(), createState()]
  let runs = 0
  for (let read = 0; read < 3; read++)
    readOnly.select(state, (({ users }) => (++runs, structuredClone(users))) satisfies Selector)
  expect(runs).toBe(4)
})

test('objects keep their identity in a selector that reads much', () => {
  const owners = [{}, {}]
  const items = Array.from({ length: 20_000 }, (_, at) => ({ owner: owners[at % 2] }))
  const state = { first: owners[0], last: owners[1], items }
  const { value } = new ReadOnly().select(state, (view: typeof state) => {
    const { first } = view
    view.items.map(() => 0)
    const late = view.items.filter(({ owner }) => owner === view.last)
    return [view.items.filter(({ owner }) => owner === first).length, late.length]
  })
  expect(value).toEqual([10_000, 10_000])
})

test('the event loop turns while the copy for the selectors of a new version is made', async () => {
  const previous = defineMachine({
    initial: () => ({ items: Array.from({ length: 20_000 }, () => 0) }),
    commands: { add: ({ state }) => state.items.push(0) },
  })
  let hasTurned = false
  const migrate = ({ items }: { items: number[] }) => {
    hasTurned = false
    virtualTime().schedule(() => (hasTurned = true))
    return { items }
  }
  const run = clusterOf(['a', 'b'])
  await Promise.all([run('a', previous), run('b', previous)])
  const a = await run('a', defineMachine({ ...previous, version: 2, previous, migrate }))
  await a.commands.add()
  expect(await a.read(({ items }) => [items.length, hasTurned])).toEqual([20_001, true])
  await a.commands.add()
  const watch = a.watch(({ items }) => [items.length, hasTurned])[Symbol.asyncIterator]()
  expect((await watch.next()).value).toEqual([20_002, true])
})

test('watches that select the same each get their own copy', async () => {
  const flags = defineMachine({
    initial: () => ({ flags: ['a'] }),
    commands: { add: ({ state }, flag: string) => state.flags.push(flag) },
  })
  const replica = await start(flags, { storage: memoryStorage() })
  const selector = (state: { flags: string[] }) => state.flags
  const watches = Array.from({ length: 50 }, () => replica.watch(selector)[Symbol.asyncIterator]())
  const next = () => Promise.all(watches.map(async (watch) => (await watch.next()).value))
  await next()
  const [values] = await Promise.all([next(), replica.commands.add('b')])
  expect([new Set(values).size, values[49]]).toEqual([50, ['a', 'b']])
})
