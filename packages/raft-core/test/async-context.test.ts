/** Tests that a node runs in the `AsyncLocalStorage` context in which it was started. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, test } from 'vitest'
import { type Environment, startNode, systemEnvironment } from '../src/index.ts'
import { Disk } from './support/disk.ts'
import { text, voters } from './support/messages.ts'
import { ListMachine, TestStorage, World } from './support/world.ts'

const USERS = ['ada', 'bob', 'eve']
const user = new AsyncLocalStorage<string>()

/** Records the async context of every method call in `seen`. */
function spied<Part extends object>(part: Part, seen: Set<unknown>): Part {
  return new Proxy(part, {
    get(_, name) {
      const member: unknown = Reflect.get(part, name)
      if (typeof member !== 'function') return member
      return (...args: unknown[]) => (seen.add(user.getStore()), member.apply(part, args))
    },
  })
}

function startAlone(seen = new Set<unknown>()) {
  const system = systemEnvironment()
  const environment: Environment = { ...system, every: spied(system, seen).every }
  const transport = {
    async start() {},
    setPeers() {},
    send() {},
    async sendSnapshot() {},
    async [Symbol.asyncDispose]() {},
  }
  return user.run('service', () =>
    startNode({
      id: 'a',
      membership: voters('a'),
      storage: spied(new TestStorage(new Disk()), seen),
      stateMachine: spied(new ListMachine(), seen),
      transport,
      environment,
      trace: () => seen.add(user.getStore()),
      tickMs: 5,
    }),
  )
}

test('a node calls its components in the async context in which it was started', async () => {
  const seen = new Set<unknown>()
  await using node = await startAlone(seen)
  await node.read()
  await Promise.all(USERS.map((name) => user.run(name, () => node.propose(text(name)))))
  await user.run('ada', () => node.snapshot())
  await user.run('bob', () => node.reconfigure({ tickMs: 6 }))
  expect([...seen]).toEqual(['service'])
})

test('the isWanted callback runs in the async context of the propose() call', async () => {
  await using node = await startAlone()
  const seen: unknown[] = []
  const isWanted = (): boolean => seen.push(user.getStore()) > 0
  await Promise.all(
    USERS.map((name) => user.run(name, () => node.propose(text(name), { isWanted }))),
  )
  expect(seen).toEqual(USERS)
})

test("a snapshot is stored in the receiving node's async context", async () => {
  await using world = await World.of(['a'], { keepEntries: 0 })
  const seen = new Set<unknown>()
  const storage = new TestStorage(new Disk())
  await user.run('receiver', () => world.start('b', { storage: spied(storage, seen) }))
  const { node } = world.at('a')
  await Promise.all([node.snapshot(), world.settle()])
  const added = node.changeMembership([{ type: 'add-learner', peer: { id: 'b', address: 'b' } }])
  await Promise.all([added, world.tick(5)])
  expect(storage.disk.snapshot).not.toBeNull()
  expect([...seen]).toEqual(['receiver'])
})
