import { expect, test } from 'vitest'
import { collect } from '../../src/conformance/check.ts'
import { WriteThrottle } from '../../src/node/snapshots/write-throttle.ts'
import { resolveOptions } from '../../src/options.ts'
import { pass, virtualTime } from '../shared-transport/network.ts'
import { voters } from '../support/messages.ts'
import { ListMachine, watchOutcome, World } from '../support/world.ts'

const LARGE = new Uint8Array(1 << 20)

/** Starts a node whose log has grown by `mebibytes` during a snapshot that advances only on request. */
async function startAhead(world: World, mebibytes: number) {
  let provide: (result: IteratorResult<Uint8Array>) => void = () => {}
  const next = () => new Promise<IteratorResult<Uint8Array>>((resolve) => (provide = resolve))
  const stateMachine = Object.assign(new ListMachine(), {
    apply: (commands: readonly unknown[]) => commands.map(() => ''),
    snapshot: () => ({ [Symbol.asyncIterator]: () => ({ next }) }),
  })
  const options = { membership: voters('a'), stateMachine, copyCommands: false }
  const { node, storage } = await world.start('a', options)
  // The test storage cannot hold chunks of this size.
  storage.writeSnapshot = async (_, chunks) => void (await collect(chunks))
  await world.elect('a')
  watchOutcome(node.snapshot())
  await world.settle()
  for (let count = 0; count < mebibytes; count++) watchOutcome(node.propose(LARGE))
  await world.settle()
  return {
    async write(command = Uint8Array.of(1)) {
      const outcome = watchOutcome(node.propose(command))
      await world.settle()
      return () => {
        expect(outcome.error()).toBeUndefined()
        return outcome.state() === 'waiting'
      }
    },
    async advance() {
      provide({ value: LARGE })
      await world.settle()
      await world.tick()
    },
  }
}

test('a write is not delayed while the log is slightly ahead of a snapshot', async () => {
  await using world = new World()
  const { write } = await startAhead(world, 20)
  expect((await write())()).toBe(false)
})

test('a write waits for a snapshot that the log has outpaced', async () => {
  await using world = new World()
  const { write, advance } = await startAhead(world, 65)
  const isWaiting = await write()
  expect(isWaiting()).toBe(true)
  await advance()
  await advance()
  expect(isWaiting()).toBe(false)
})

test('a snapshot that hangs delays only one write, for less than an election timeout', async () => {
  await using world = new World()
  const { write } = await startAhead(world, 65)
  const isWaiting = await write()
  world.tickMs = 100
  await world.tick(4)
  await write(LARGE)
  expect([isWaiting(), (await write())()]).toEqual([false, false])
})

test('small writes after a burst are not delayed, although the snapshot is still behind', async () => {
  await using world = new World()
  const { write, advance } = await startAhead(world, 70)
  world.tickMs = 300
  for (let delays = 0; delays < 3; delays++) await advance()
  await write()
  expect((await write())()).toBe(false)
})

test('writes are delayed again once a snapshot that hung has advanced', async () => {
  await using world = new World()
  const { write, advance } = await startAhead(world, 65)
  await write()
  world.tickMs = 100
  await world.tick(4)
  await advance()
  await write(LARGE)
  expect((await write())()).toBe(true)
})

test('writes are delayed for the next snapshot, even if the log has grown less', async () => {
  const delays: Promise<void>[] = []
  const throttle = new WriteThrottle({
    writes: { add: (delay) => void delays.push(delay()) },
    environment: virtualTime(),
    options: resolveOptions({}),
    lifetime: new AbortController(),
  })
  for (const mebibytes of [80, 70]) {
    const snapshot = { bytes: 0, isDone: false }
    throttle.check(snapshot, mebibytes << 20)
    snapshot.isDone = true
    await pass(100)
  }
  expect(delays).toHaveLength(2)
})
