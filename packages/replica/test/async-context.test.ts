/** Tests which `AsyncLocalStorage` context is active in commands, migrations and selectors. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { memoryStorage } from '@coracle/storage-memory'
import { expect, test } from 'vitest'
import { defineMachine } from '../src/index.ts'
import { clusterOf, type Count, counter, start } from './support.ts'

const USERS = ['ada', 'bob', 'eve']
const user = new AsyncLocalStorage<string>()

function asEach<Result>(action: () => Result): Result[] {
  return USERS.map((name) => user.run(name, action))
}

test('commands run in the async context in which the replica was started', async () => {
  const seen = new Set<unknown>()
  const note = (): number => seen.add(user.getStore()).size
  const machine = defineMachine({ initial: () => ({}), commands: { note } })
  const replica = await user.run('service', () =>
    start(machine, { storage: memoryStorage(), wallClock: note }),
  )
  await Promise.all(asEach(() => replica.commands.note()))
  expect([...seen]).toEqual(['service'])
})

test("read() propagates the caller's async context to the selector but not to migrate()", async () => {
  const seen = new Set<unknown>()
  const next = defineMachine({
    version: 2,
    previous: counter,
    migrate: (state: Count) => (seen.add(user.getStore()), state),
    initial: () => ({ count: 0 }),
    commands: {},
  })
  const run = clusterOf(['a', 'b', 'c'])
  const [, other] = await Promise.all(['a', 'b', 'c'].map((address) => run(address, counter)))
  const replica = await user.run('service', () => run('a', next))
  await other!.commands.add(1)
  expect(await Promise.all(asEach(() => replica.read(() => user.getStore())))).toEqual(USERS)
  expect([...seen]).toEqual(['service'])
})

test('runs a selector in the async context of the watch() call', async () => {
  const replica = await start(counter, { storage: memoryStorage() })
  const selector = ({ count }: Count): string => `${user.getStore()} ${count}`
  const watches = asEach(() => replica.watch(selector)[Symbol.asyncIterator]())
  const next = () => Promise.all(watches.map(async (watch) => (await watch.next()).value))
  expect(await next()).toEqual(['ada 0', 'bob 0', 'eve 0'])
  await replica.commands.add(1)
  expect(await next()).toEqual(['ada 1', 'bob 1', 'eve 1'])
})
