/** Tests that the suites detect state machines that get an optional member or field wrong. */
import { expect, test } from 'vitest'
import { stream } from '../../src/conformance/applying.ts'
import type { TestFunction } from '../../src/conformance/check.ts'
import { fakeMachine } from '../../src/conformance/fakes.ts'
import {
  durableStateMachineConformance,
  stateMachineConformance,
} from '../../src/conformance/index.ts'
import {
  type DurableSnapshotMeta,
  type DurableStateMachine,
  type StateMachine,
  wrapDurableStateMachine,
  wrapStateMachine,
} from '../../src/index.ts'
import { DurableListMachine, type StateDisk } from '../support/durable-machine.ts'
import { text } from '../support/messages.ts'
import { SyncedListMachine } from '../support/synced-machine.ts'
import { ListMachine } from '../support/world.ts'

const commands = Array.from({ length: 12 }, (_, at) => text(`command ${at}`))

/** Runs the tests whose titles match. */
async function run(title: RegExp, register: (test: TestFunction) => void): Promise<void> {
  const bodies: (() => Promise<void>)[] = []
  register((name, body) => title.test(name) && bodies.push(body))
  for (const body of bodies) await body()
}

function attachingOnce(detaches: boolean): () => () => void {
  let isAttached = false
  return () => {
    if (isAttached) throw new TypeError('already attached')
    isAttached = true
    return () => void (isAttached = !detaches)
  }
}

type Bug<Machine> = [
  bug: string,
  title: RegExp,
  error: RegExp,
  overrides: (inner: Machine) => object,
]

const ATTACH_BUGS: Bug<unknown>[] = [
  ['an attach that returns nothing', /attach/, /returns a function/, () => ({ attach() {} })],
  [
    'an attach that cannot be undone',
    /attach/,
    /already attached/,
    () => ({ attach: attachingOnce(false) }),
  ],
]

test.for<Bug<StateMachine>>([
  ...ATTACH_BUGS,
  [
    'an async prepareSnapshot',
    /prepareSnapshot/,
    /always returns a promise/,
    () => ({ async prepareSnapshot() {} }),
  ],
  [
    'an attach that accepts a used instance',
    /attach/,
    /second attach/,
    () => ({ attach: () => () => {} }),
  ],
  ['an async canSnapshot', /canSnapshot/, /boolean/, () => ({ canSnapshot: async () => false })],
])('the state machine suite detects %s', async ([, title, error, overrides]) => {
  const create = () => wrapStateMachine(fakeMachine(), overrides(fakeMachine()))
  const suite = run(title, (test) => stateMachineConformance({ test, create, commands }))
  await expect(suite).rejects.toThrow(error)
})

test.for<[string, RegExp | null, (machine: SyncedListMachine) => object]>([
  ['no bug', null, () => ({})],
  ['a sync point that is not stored', /last saved/, () => ({ saveSyncPoint() {} })],
  [
    'a sync point that is durable before the commands',
    /later results/,
    ({ database }) => ({ saveSyncPoint: (syncPoint: string) => (database.syncPoint = syncPoint) }),
  ],
])('the power failure tests report %s', async ([, error, overrides]) => {
  const open = (machine: SyncedListMachine) => Object.assign(machine, overrides(machine))
  const losePower = (machine: StateMachine) =>
    open(new SyncedListMachine((machine as SyncedListMachine).database))
  const create = () => open(new SyncedListMachine())
  const suite = run(/power failure/, (test) =>
    stateMachineConformance({ test, create, commands, losePower }),
  )
  if (error === null) await expect(suite).resolves.toBeUndefined()
  else await expect(suite).rejects.toThrow(error)
})

function runDurable(title: RegExp, overrides: (inner: DurableListMachine) => object) {
  return run(title, (test) =>
    durableStateMachineConformance({
      test,
      commands,
      createDisk: (): StateDisk => ({ snapshot: null }),
      open(disk) {
        const inner = new DurableListMachine(disk)
        return wrapDurableStateMachine(inner, overrides(inner))
      },
      crash() {},
    }),
  )
}

const withoutId = ({ clusterId: _clusterId, ...meta }: DurableSnapshotMeta) => meta

test.for<Bug<DurableListMachine>>([
  ...ATTACH_BUGS,
  [
    'a clusterId that persist drops',
    /clusterId/,
    /persisted snapshot/,
    (inner): Partial<DurableStateMachine> => ({
      persist: (meta, options) => inner.persist(withoutId(meta), options),
    }),
  ],
  [
    'a clusterId that writeSnapshot drops',
    /clusterId/,
    /received snapshot/,
    (inner): Partial<DurableStateMachine> => ({
      writeSnapshot: (meta, chunks) => inner.writeSnapshot(withoutId(meta), chunks),
    }),
  ],
  [
    'a needsInitialSnapshot that is a method',
    /needsInitial/,
    /boolean/,
    () => ({ needsInitialSnapshot: () => true }),
  ],
  [
    'an initial snapshot that is skipped because the state is empty',
    /needsInitial/,
    /the snapshot/,
    (inner): Partial<DurableStateMachine> => ({
      needsInitialSnapshot: true,
      persist: async (...args) => (inner.state.length === 0 ? 0 : await inner.persist(...args)),
    }),
  ],
  [
    'a snapshotBase above 1 KiB',
    /incremental/,
    /at most 1 KiB/,
    () => ({ snapshotBase: () => new Uint8Array(1_025) }),
  ],
  [
    'a snapshotBase that is a promise',
    /incremental/,
    /is bytes/,
    () => ({ snapshotBase: async () => text('') }),
  ],
  [
    'an incremental snapshot that omits data',
    /incremental/,
    /later results/,
    (inner): Partial<DurableStateMachine> => ({
      snapshotBase: () => text('base'),
      async readSnapshot(base) {
        const snapshot = await inner.readSnapshot()
        return snapshot && base ? { ...snapshot, chunks: stream([text('[]')]) } : snapshot
      },
    }),
  ],
])('the durable state machine suite detects %s', async ([, title, error, overrides]) => {
  await expect(runDurable(title, overrides)).rejects.toThrow(error)
})

test('the durable state machine suite accepts correct optional members', async () => {
  const overrides = () => ({ attach: attachingOnce(true), needsInitialSnapshot: true })
  await expect(runDurable(/attach|clusterId|needsInitial/, overrides)).resolves.toBeUndefined()
})

test('the suite detects an apply that returns promises, even without observe', async () => {
  const create = () =>
    wrapStateMachine<unknown>(new ListMachine(), { apply: (batch) => batch.map(async () => null) })
  const running = run(/promises/, (register) =>
    stateMachineConformance({ test: register, create, commands }),
  )
  await expect(running).rejects.toThrow('await each command')
})
