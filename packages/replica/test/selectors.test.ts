import { isDeepStrictEqual } from 'node:util'
import { memoryStorage } from '@coracle/storage-memory'
import { expect, test } from 'vitest'
import { pack, unpack } from '../src/codec/packed.ts'
import { defineMachine } from '../src/index.ts'
import { selectReadOnly } from '../src/select/read-only.ts'
import { start } from './support.ts'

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
  ['freezes state.users', ({ users }) => Object.freeze(users)],
])('a selector that %s is refused, and changes nothing', (message, selector) => {
  const state = createState()
  expect(() => selectReadOnly(state, selector)).toThrow(`the selector ${message}`)
  expect(pack(state, 'state')).toEqual(pack(createState(), 'state'))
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
  const { value, resolve } = selectReadOnly(createState(), selector)
  expect(unpack(pack(value, 'selection', { resolve }))).toEqual(selector(createState()))
})

test('watches of one selector share its work, and each gets its own copy', async () => {
  const flags = defineMachine({
    initial: () => ({ flags: ['a'] }),
    commands: { add: ({ state }, flag: string) => state.flags.push(flag) },
  })
  const replica = await start(flags, { storage: memoryStorage() })
  let runs = 0
  const selector = (state: { flags: string[] }) => (++runs, state.flags)
  const watches = Array.from({ length: 50 }, () => replica.watch(selector)[Symbol.asyncIterator]())
  const next = () => Promise.all(watches.map(async (watch) => (await watch.next()).value))
  await next()
  runs = 0
  const [values] = await Promise.all([next(), replica.commands.add('b')])
  expect([runs, new Set(values).size, values[49]]).toEqual([1, 50, ['a', 'b']])
})
