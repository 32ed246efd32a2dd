import { describe, expect, test, vi } from 'vitest'
import { collect } from '../src/conformance/check.ts'
import {
  beginSnapshot,
  type StateMachine,
  wrapDurableStateMachine,
  wrapHandlers,
  wrapStateMachine,
  wrapStorage,
  wrapTransport,
} from '../src/index.ts'
import { DurableListMachine } from './support/durable-machine.ts'
import { text } from './support/messages.ts'
import { ListMachine } from './support/world.ts'

type Layer = Record<PropertyKey, unknown>
type Wrap = (inner: Layer, overrides: Layer) => Layer

const DISPOSE = Symbol.asyncDispose

describe.for<[unknown, readonly PropertyKey[], readonly string[]]>([
  [
    wrapStorage,
    [
      'append',
      'load',
      'entries',
      'compact',
      'writeSnapshot',
      'dropUnfinished',
      'readSnapshot',
      DISPOSE,
    ],
    [],
  ],
  [
    wrapTransport,
    ['send', 'start', 'setPeers', 'sendSnapshot', 'isRunningAt', 'address', 'renewTls', DISPOSE],
    ['nodeId', 'maxMessageBytes', 'reportsPeerStatus'],
  ],
  [
    wrapHandlers,
    ['onMessage', 'onSnapshot', 'onUnreachable', 'onDown', 'onUp'],
    ['acceptsReordering'],
  ],
  [
    wrapStateMachine,
    ['apply', 'attach', 'prepareSnapshot', 'canSnapshot', 'snapshot', 'restore'],
    ['durableIndex'],
  ],
  [
    wrapDurableStateMachine,
    [
      'apply',
      'attach',
      'loadSnapshot',
      'persist',
      'readSnapshot',
      'snapshotBase',
      'writeSnapshot',
      'adopt',
      DISPOSE,
    ],
    ['needsInitialSnapshot'],
  ],
])('%o', ([helper, methods, properties]) => {
  const wrap = helper as Wrap
  const call = (layer: Layer, name: PropertyKey) =>
    (layer[name] as (...args: unknown[]) => unknown)(1, 2, 3)

  /** Like an instance of a class, the layer inherits its members. */
  function createLayer(names = methods): Layer {
    const members: Layer = Object.fromEntries(properties.map((name) => [name, 1]))
    for (const name of names)
      members[name] = function (this: Layer, ...args: unknown[]) {
        return { owner: this, name, args }
      }
    return Object.create(members)
  }

  test('forwards every method that is not overridden, with its receiver and arguments', () => {
    const inner = Object.assign(createLayer(), { id: 'inner' })
    const [overridden = '', unset = ''] = methods
    const wrapper = wrap(inner, { [overridden]: () => 'overridden', [unset]: undefined })
    expect(call(wrapper, overridden)).toBe('overridden')
    for (const name of methods.slice(1))
      expect(call(wrapper, name)).toEqual({ owner: inner, name, args: [1, 2, 3] })
  })

  test('forwards the current value of every property, unless it is overridden', () => {
    const inner = createLayer()
    const wrapper = wrap(inner, {})
    const changed = Object.fromEntries(properties.map((name) => [name, 7]))
    const disabled = Object.fromEntries(properties.map((name) => [name, false]))
    Object.assign(inner, changed)
    expect(wrapper).toMatchObject(changed)
    expect(wrap(inner, disabled)).toMatchObject(disabled)
  })

  test('does not add an optional method that the layer omits', () => {
    const optional = new Set<PropertyKey>([
      'attach',
      'canSnapshot',
      'snapshotBase',
      'renewTls',
      'onUp',
    ])
    const wrapper = wrap(createLayer(methods.filter((name) => !optional.has(name))), {})
    expect([...optional].filter((name) => name in wrapper)).toEqual([])
  })
})

test('close disposes the inner layer', async () => {
  const dispose = vi.fn<() => Promise<void>>()
  for (const wrap of [wrapStorage, wrapTransport])
    await wrap({ [DISPOSE]: dispose } as never, {}).close()
  expect(dispose).toHaveBeenCalledTimes(2)
})

test('a misspelt override is rejected', () => {
  expect(() => wrapStateMachine(new ListMachine(), { aply() {} } as object)).toThrow(
    new TypeError('wrapStateMachine: unknown option aply: did you mean apply?'),
  )
})

test('wrapStateMachine rejects a durable state machine, which would lose its own snapshots', () => {
  expect(() => wrapStateMachine(new DurableListMachine(), {})).toThrow('wrapDurableStateMachine')
})

describe('a snapshot through a wrapper', () => {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield text('state')
  }
  async function* counted(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    yield* await Promise.resolve(source)
  }
  const machineWith = (snapshot: StateMachine['snapshot']): StateMachine =>
    Object.assign(new ListMachine(), { snapshot })

  test.for([
    ['pauses commands for an async generator', chunks, true],
    ['pauses commands for an async function', (async () => chunks()) as never, true],
    ['does not pause commands for a regular function', () => chunks(), false],
  ] as const)('%s', async ([, snapshot, isLive]) => {
    const inner = machineWith(snapshot)
    const overridden = wrapStateMachine(inner, { snapshot: () => counted(inner.snapshot()) })
    for (const wrapper of [
      wrapStateMachine(inner, {}),
      overridden,
      wrapStateMachine(overridden, {}),
    ]) {
      const begun = beginSnapshot(wrapper)
      expect([begun.isLive, await collect(begun.chunks)]).toEqual([isLive, text('state')])
    }
  })
})
