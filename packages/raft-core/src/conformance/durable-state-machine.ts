import { checkOptionNames } from '../arguments/checks.ts'
import type { DurableStateMachine } from '../contracts/durable-state-machine.ts'
import type { SnapshotMeta } from '../types.ts'
import {
  type ApplyBench,
  applyBench,
  applyEach,
  applyTests,
  attachTests,
  stream,
} from './applying.ts'
import { check, checkEqual, collect, rejection, seededRandom, type TestFunction } from './check.ts'
import { crashPoints } from './crash-points.ts'
import { abandon, type DiskSuite } from './disk-bench.ts'
import { checkReplication, REPLICATION_TEST } from './replication.ts'
import { chunksOf } from './storage-model.ts'
import { metaAt } from './storage-snapshots.ts'
import { NODE_IDS } from './transport-cluster.ts'

/** Options for {@link durableStateMachineConformance}. */
export interface DurableStateMachineConformance<Disk, Result> extends DiskSuite<
  Disk,
  DurableStateMachine<Result> & Partial<AsyncDisposable>
> {
  /**
   * Simulates a power loss by discarding all unsynced data. The suite then abandons the open state
   * machine without disposing it, so its pending calls may stay pending.
   */
  readonly crash: (disk: Disk) => void | Promise<void>
  /**
   * At least twelve sample commands, which the suite applies in order. Choose commands whose
   * results depend on earlier commands, because the suite compares results to detect incorrect
   * state. Include some commands that fail.
   */
  readonly commands: readonly Uint8Array[]
  /**
   * Commands that a later version might add, such as one with a new type. Enables the tests that the
   * state machine stops at them with an `UnknownCommandError`.
   */
  readonly unknownCommands?: readonly Uint8Array[]
  /**
   * Returns the contents of a state machine, so that the suite can compare two state machines
   * directly. May be async. If omitted, the suite compares only command results.
   */
  readonly observe?: (machine: DurableStateMachine<Result>) => unknown
}

/**
 * Registers conformance tests for each requirement of {@link DurableStateMachine}, most of them
 * with crashes.
 *
 * @example
 * durableStateMachineConformance({
 *   test,
 *   createDisk: () => memoryStateDisk(),
 *   open: (disk) => myDurableStateMachine(disk.open()),
 *   crash: (disk) => disk.crash(),
 *   commands: Array.from({ length: 20 }, (_, i) => Buffer.from(`claim ${i % 9}`)),
 * })
 */
export function durableStateMachineConformance<Disk, Result>(
  suite: DurableStateMachineConformance<Disk, Result>,
): void {
  checkOptionNames('durableStateMachineConformance', suite, [
    'test',
    'createDisk',
    'open',
    'removeDisk',
    'crash',
    'commands',
    'unknownCommands',
    'observe',
  ])
  // All nodes created by the current test. They are removed when the test ends.
  const nodes: Node<Disk, Result>[] = []
  const create = (): Node<Disk, Result> => {
    const node = new Node(suite)
    nodes.push(node)
    return node
  }
  const bench = applyBench({
    commands: suite.commands,
    unknownCommands: suite.unknownCommands,
    create: async () => (await create().start()).machine,
    observe: suite.observe,
  })
  const test: TestFunction = (title, body) =>
    suite.test(title, async () => {
      try {
        await body()
      } finally {
        for (const node of nodes.splice(0)) await node.remove()
      }
    })
  applyTests(test, bench)
  attachTests(test, bench, () => create().openUnloaded())
  const parts = { ...bench, create }
  safeguardTests(test, parts)
  persistTests(test, parts)
  readTests(test, parts)
  writeTests(test, parts)
  historyTests(test, parts)
  test(REPLICATION_TEST, () => {
    const members = new Map(NODE_IDS.map((id) => [id, create()]))
    return checkReplication({ openMachine: (id) => members.get(id)!.openUnloaded() }, bench)
  })
}

type Machine = DurableStateMachine & Partial<AsyncDisposable>

interface Bench extends ApplyBench<Machine> {
  create(): Member
}

/**
 * A test node, consisting of a state machine and its disk. The disk survives crashes and restarts.
 */
interface Member {
  readonly machine: Machine
  /**
   * Starts or restarts the state machine, and returns the metadata of the snapshot that it loaded.
   */
  open(): Promise<SnapshotMeta | null>
  /** Simulates a power loss, then reopens the disk. */
  crash(): Promise<SnapshotMeta | null>
}

const { signal } = new AbortController()

class Node<Disk, Result> implements Member {
  readonly #suite: DurableStateMachineConformance<Disk, Result>
  #disk: { readonly disk: Disk } | null = null
  #machine: (DurableStateMachine<Result> & Partial<AsyncDisposable>) | null = null

  constructor(suite: DurableStateMachineConformance<Disk, Result>) {
    this.#suite = suite
  }

  get machine(): DurableStateMachine<Result> & Partial<AsyncDisposable> {
    check(this.#machine !== null, 'the state machine is open')
    return this.#machine
  }

  async start(): Promise<this> {
    await this.open()
    return this
  }

  /** Opens a new state machine instance without calling `loadSnapshot`. */
  async openUnloaded(): Promise<Machine> {
    await this.#close()
    this.#disk ??= { disk: await this.#suite.createDisk() }
    this.#machine = await this.#suite.open(this.#disk.disk)
    return this.#machine
  }

  async open(): Promise<SnapshotMeta | null> {
    return await (await this.openUnloaded()).loadSnapshot({ signal })
  }

  async crash(): Promise<SnapshotMeta | null> {
    this.#machine = null
    if (this.#disk !== null) await this.#suite.crash(this.#disk.disk)
    return await this.open()
  }

  async remove(): Promise<void> {
    await this.#close()
    if (this.#disk !== null) await this.#suite.removeDisk?.(this.#disk.disk)
  }

  async #close(): Promise<void> {
    await this.#machine?.[Symbol.asyncDispose]?.()
    this.#machine = null
  }
}

function safeguardTests(test: TestFunction, bench: Bench): void {
  const { commands, half, after, checkEquivalent } = bench

  test('loadSnapshot returns the clusterId of a persisted or received snapshot', async () => {
    const meta = { ...metaAt(half), clusterId: Number.MAX_SAFE_INTEGER }
    const [leader, follower] = [bench.create(), bench.create()]
    for (const node of [leader, follower]) await node.open()
    await applyEach(leader.machine, commands.slice(0, half))
    await leader.machine.persist(meta, { signal })
    checkEqual(await leader.crash(), meta, 'the persisted snapshot')
    const snapshot = await leader.machine.readSnapshot()
    check(snapshot !== null, 'there is a snapshot')
    // After a restore, the data comes from one cluster and the metadata from another.
    const received = { ...meta, clusterId: 1 }
    await follower.machine.writeSnapshot(received, snapshot.chunks)
    checkEqual(await follower.crash(), received, 'the received snapshot')
  })

  test('needsInitialSnapshot is a boolean, and a snapshot of an empty state survives', async () => {
    const node = bench.create()
    await node.open()
    const { needsInitialSnapshot = false } = node.machine
    checkEqual(typeof needsInitialSnapshot, 'boolean', 'the type of needsInitialSnapshot')
    if (!needsInitialSnapshot) return
    await node.machine.persist(metaAt(2), { signal })
    checkEqual(await node.crash(), metaAt(2), 'the snapshot')
    await checkEquivalent(node.machine, await after(0), 0, metaAt(2).position)
  })
}

function persistTests(test: TestFunction, bench: Bench): void {
  const { commands, half, after, checkEquivalent } = bench

  test('a state machine on an empty disk starts with an empty state and no snapshot', async () => {
    const node = bench.create()
    checkEqual(await node.open(), null, 'the snapshot')
    checkEqual(await node.machine.readSnapshot(), null, 'the snapshot to read')
    await checkEquivalent(node.machine, await after(0), 0)
  })

  test('a persisted snapshot survives a restart or crash', async () => {
    const node = bench.create()
    await node.open()
    for (const [at, command] of commands.entries()) {
      await node.machine.apply([command])
      const bytes = await node.machine.persist(metaAt(at + 1), { signal })
      check(Number.isSafeInteger(bytes) && bytes >= 0, `persist resolves with ${bytes} bytes`)
      const snapshot = await (at % 2 === 0 ? node.crash() : node.open())
      checkEqual(snapshot, metaAt(at + 1), 'the snapshot')
    }
    await checkEquivalent(node.machine, await after(commands.length), commands.length)
  })

  test('commands after the latest snapshot are discarded on restart and can be replayed', async () => {
    const node = bench.create()
    await node.open()
    await applyEach(node.machine, commands.slice(0, half))
    await node.machine.persist(metaAt(half), { signal })
    for (const count of [1, commands.length - half]) {
      await applyEach(node.machine, commands.slice(half, half + count))
      checkEqual(await node.crash(), metaAt(half), 'the snapshot')
    }
    await checkEquivalent(node.machine, await after(half), half)
  })

  test('a snapshot excludes commands applied while persist() is running', async () => {
    const node = bench.create()
    await node.open()
    await applyEach(node.machine, commands.slice(0, half))
    const persisted = node.machine.persist(metaAt(half), { signal })
    await applyEach(node.machine, commands.slice(half))
    await persisted
    await node.crash()
    await checkEquivalent(node.machine, await after(half), half)
  })

  test('a crash during persist() leaves either the old or the new snapshot intact', async () => {
    const node = bench.create()
    await node.open()
    let old = 0
    let crashes = 0
    for (const reach of crashPoints()) {
      const next = Math.min(old + 1 + (crashes++ % 3), commands.length)
      await applyEach(node.machine, commands.slice(old, next))
      await reach(node.machine.persist(metaAt(next), { signal }))
      const left = (await node.crash())?.position.index ?? 0
      check(left === old || left === next, `the snapshot ends at ${left}, not at ${old} or ${next}`)
      old = left
      if (old === commands.length) break
    }
    await checkEquivalent(node.machine, await after(old), old)
  })

  test('persist() succeeds even if no commands were applied since the last snapshot', async () => {
    const node = bench.create()
    await node.open()
    await applyEach(node.machine, commands.slice(0, half))
    // An entry without a command, such as a no-op, advances the log index but does not change the
    // state.
    for (const index of [half, half + 1, half + 2])
      await node.machine.persist(metaAt(index), { signal })
    checkEqual(await node.crash(), metaAt(half + 2), 'the snapshot')
    await checkEquivalent(node.machine, await after(half), half)
  })
}

function readTests(test: TestFunction, bench: Bench): void {
  const { commands, half, after, checkEquivalent } = bench

  test('readSnapshot excludes commands applied after the latest snapshot', async () => {
    const node = bench.create()
    await node.open()
    for (const count of [1, half]) {
      await applyEach(node.machine, commands.slice(count === 1 ? 0 : 1, count))
      await node.machine.persist(metaAt(count), { signal })
    }
    await applyEach(node.machine, commands.slice(half))
    const copy = await copied(bench, node.machine, half)
    await checkEquivalent(copy.machine, await after(half), half)
  })

  test('an open snapshot stays readable after newer snapshots are taken', async () => {
    const node = bench.create()
    await node.open()
    await applyEach(node.machine, commands.slice(0, half))
    await node.machine.persist(metaAt(half), { signal })
    const early = await node.machine.readSnapshot()
    const late = await node.machine.readSnapshot()
    check(early !== null && late !== null, 'there is a snapshot')
    const chunks: Uint8Array[] = []
    let at = half
    const next = async (): Promise<void> => {
      await applyEach(node.machine, commands.slice(at, at + 1))
      await node.machine.persist(metaAt((at += 1)), { signal })
    }
    for await (const chunk of early.chunks) {
      chunks.push(chunk)
      if (at < commands.length) await next()
    }
    while (at < commands.length) await next()
    const combined = await collect(late.chunks)
    checkEqual(await collect(stream(chunks)), combined, 'the chunks')
    checkEqual(early.bytes, combined.byteLength, 'the size of the snapshot')
    const copy = bench.create()
    await copy.open()
    await receive(copy.machine, half, combined)
    await checkEquivalent(copy.machine, await after(half), half)
  })

  test('the state machine keeps working if a snapshot is not read to the end', async () => {
    const node = bench.create()
    await node.open()
    await applyEach(node.machine, commands.slice(0, half))
    await node.machine.persist(metaAt(half), { signal })
    await node.machine.readSnapshot()
    for await (const chunk of (await node.machine.readSnapshot())?.chunks ?? []) {
      check(chunk instanceof Uint8Array, 'a chunk is bytes')
      break
    }
    await applyEach(node.machine, commands.slice(half))
    await node.machine.persist(metaAt(commands.length), { signal })
    await node.open()
    await checkEquivalent(node.machine, await after(commands.length), commands.length)
  })
}

function writeTests(test: TestFunction, bench: Bench): void {
  const { commands, half, after, checkEquivalent } = bench
  const all = commands.length

  /** Returns the snapshot data after `count` commands. */
  const snapshotOf = async (count: number): Promise<Uint8Array> => {
    const machine = await after(count)
    await machine.persist(metaAt(count), { signal })
    const snapshot = await machine.readSnapshot()
    check(snapshot !== null, 'there is a snapshot')
    return await collect(snapshot.chunks)
  }
  /** Creates a lagging node, which has applied and persisted only the first two commands. */
  const behind = async (): Promise<Member> => {
    const node = bench.create()
    await node.open()
    await applyEach(node.machine, commands.slice(0, 2))
    await node.machine.persist(metaAt(2), { signal })
    return node
  }

  test('adopt() replaces the entire state with the received snapshot', async () => {
    const bytes = await snapshotOf(half)
    for (const count of [0, 1, half - 1]) {
      const node = bench.create()
      await node.open()
      await applyEach(node.machine, commands.slice(0, count))
      await receive(node.machine, half, bytes)
      await checkEquivalent(node.machine, await after(half), half)
    }
  })

  test('a node can take and send snapshots after installing a received snapshot', async () => {
    const node = await behind()
    await receive(node.machine, half, await snapshotOf(half))
    await applyEach(node.machine, commands.slice(half))
    await node.machine.persist(metaAt(all), { signal })
    const copy = await copied(bench, node.machine, all)
    checkEqual(await node.crash(), metaAt(all), 'the snapshot')
    await checkEquivalent(node.machine, await after(all), all)
    checkEqual(await copy.crash(), metaAt(all), 'the snapshot of the copy')
    await checkEquivalent(copy.machine, await after(all), all)
  })

  test('an incremental snapshot restores the full state and survives a crash', async () => {
    const leader = await after(half)
    await leader.persist(metaAt(half), { signal })
    for (const count of [0, 1, half - 1]) {
      const node = bench.create()
      await node.open()
      await applyEach(node.machine, commands.slice(0, count))
      if (count > 0) await node.machine.persist(metaAt(count), { signal })
      const base = node.machine.snapshotBase?.()
      check(base === undefined || base instanceof Uint8Array, 'a base is bytes')
      check((base?.byteLength ?? 0) <= 1024, 'a base has at most 1 KiB')
      const snapshot = await leader.readSnapshot(base)
      check(snapshot !== null, 'there is a snapshot')
      await receive(node.machine, half, await collect(snapshot.chunks))
      await node.crash()
      await checkEquivalent(node.machine, await after(half), half)
    }
  })

  test('writeSnapshot accepts chunks of any size, including empty chunks', async () => {
    const bytes = await snapshotOf(half)
    for (const size of [1, 7, 64, bytes.byteLength]) {
      const node = await behind()
      async function* chunks(): AsyncGenerator<Uint8Array> {
        for await (const chunk of chunksOf(bytes, size)) {
          yield new Uint8Array()
          yield chunk
        }
      }
      await node.machine.writeSnapshot(metaAt(half), chunks())
      await node.machine.adopt({ signal })
      await checkEquivalent(node.machine, await after(half), half)
    }
  })

  test('a received snapshot does not replace the live state until adopt() is called', async () => {
    const node = await behind()
    const bytes = await snapshotOf(all)
    let at = 2
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for await (const chunk of chunksOf(bytes, Math.ceil(bytes.byteLength / 3))) {
        yield chunk
        await applyEach(node.machine, commands.slice(at, (at += 1)))
      }
    }
    await node.machine.writeSnapshot(metaAt(all), chunks())
    await applyEach(node.machine, commands.slice(at, half))
    await checkEquivalent(node.machine, await after(half), half)
  })

  test('the state machine keeps working if adopt() is not called after writeSnapshot()', async () => {
    const node = await behind()
    await node.machine.writeSnapshot(metaAt(half), stream([await snapshotOf(half)]))
    await applyEach(node.machine, commands.slice(2))
    await node.machine.persist(metaAt(all), { signal })
    checkEqual(await node.crash(), metaAt(all), 'the snapshot')
    await checkEquivalent(node.machine, await after(all), all)
  })

  test('a received snapshot survives a crash once writeSnapshot resolves', async () => {
    const node = await behind()
    await node.machine.writeSnapshot(metaAt(half), stream([await snapshotOf(half)]))
    checkEqual(await node.crash(), metaAt(half), 'the snapshot')
    await checkEquivalent(node.machine, await after(half), half)
  })

  test('a crash during writeSnapshot leaves either the old or the new snapshot intact', async () => {
    const bytes = await snapshotOf(half)
    for (const reach of crashPoints()) {
      const node = await behind()
      await reach(node.machine.writeSnapshot(metaAt(half), chunksOf(bytes, 100)))
      const left = (await node.crash())?.position.index ?? 0
      check(left === 2 || left === half, `the snapshot ends at ${left}, not at 2 or ${half}`)
      await checkEquivalent(node.machine, await after(left), left)
    }
  })

  for (const write of ['persist', 'writeSnapshot'] as const)
    test(`a crash during both ${write}() and apply() leaves one snapshot intact`, async () => {
      const bytes = await snapshotOf(half)
      const index = write === 'persist' ? 3 : half
      for (const reach of crashPoints()) {
        const node = await behind()
        const { machine } = node
        await machine.apply(commands.slice(2, 3))
        const writing =
          write === 'persist'
            ? machine.persist(metaAt(index), { signal })
            : machine.writeSnapshot(metaAt(index), chunksOf(bytes, 100))
        abandon(Promise.resolve(machine.apply(commands.slice(3, half - 1))))
        await reach(writing)
        const left = (await node.crash())?.position.index ?? 0
        check(left === 2 || left === index, `the snapshot ends at ${left}, not at 2 or ${index}`)
        await checkEquivalent(node.machine, await after(left), left)
      }
    })

  test('writeSnapshot propagates a stream error and keeps the old snapshot', async () => {
    const bytes = await snapshotOf(half)
    const failure = new Error('the stream broke')
    for (const length of [0, 1, bytes.byteLength - 1, bytes.byteLength]) {
      async function* broken(): AsyncGenerator<Uint8Array> {
        yield* chunksOf(bytes.subarray(0, length), 100)
        throw failure
      }
      const node = await behind()
      const error = await rejection(node.machine.writeSnapshot(metaAt(half), broken()), 'a stream')
      check(error === failure, `expected the original stream error, but got ${String(error)}`)
      await applyEach(node.machine, commands.slice(2, 3))
      const copy = await copied(bench, node.machine, 2)
      await checkEquivalent(copy.machine, await after(2), 2)
      checkEqual(await node.crash(), metaAt(2), 'the snapshot')
      await receive(node.machine, half, bytes)
      await checkEquivalent(node.machine, await after(half), half)
    }
  })
}

/** Registers tests that run seeded random operation sequences. */
function historyTests(test: TestFunction, bench: Bench): void {
  const { commands, after, checkEquivalent } = bench

  for (const seed of [1, 2, 3, 4])
    test(`a random operation sequence produces the expected state (seed ${seed})`, async () => {
      const random = seededRandom(seed)
      const node = bench.create()
      await node.open()
      let applied = 0
      let snapshot = 0
      while (applied < commands.length || snapshot < applied) {
        const choice = random(8)
        if (choice < 4) {
          const next = Math.min(applied + 1 + random(3), commands.length)
          await node.machine.apply(commands.slice(applied, next))
          applied = next
        } else if (choice < 6 && applied > snapshot) {
          await node.machine.persist(metaAt(applied), { signal })
          snapshot = applied
        } else if (choice === 6 && applied < commands.length) {
          const next = applied + 1 + random(commands.length - applied)
          const leader = await after(next)
          await leader.persist(metaAt(next), { signal })
          const received = await leader.readSnapshot()
          check(received !== null, 'there is a snapshot')
          await node.machine.writeSnapshot(metaAt(next), received.chunks)
          snapshot = next
          if (random(2) === 0) await node.machine.adopt({ signal })
          else await node.crash()
          applied = next
        } else {
          const left = await (random(2) === 0 ? node.crash() : node.open())
          checkEqual(left?.position.index ?? 0, snapshot, 'the end of the snapshot')
          applied = snapshot
        }
      }
      await checkEquivalent(node.machine, await after(applied), applied)
    })
}

/**
 * Sends the latest snapshot of `machine` to a new node, and returns that node. `index` is the
 * expected log index of the snapshot.
 */
async function copied(bench: Bench, machine: Machine, index: number): Promise<Member> {
  const snapshot = await machine.readSnapshot()
  check(snapshot !== null, 'there is a snapshot')
  checkEqual(snapshot.meta, metaAt(index), 'the snapshot metadata')
  const copy = bench.create()
  await copy.open()
  await receive(copy.machine, index, await collect(snapshot.chunks))
  return copy
}

async function receive(machine: Machine, index: number, bytes: Uint8Array): Promise<void> {
  await machine.writeSnapshot(metaAt(index), stream([bytes]))
  await machine.adopt({ signal })
}
