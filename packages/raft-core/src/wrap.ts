/**
 * Wrappers for the layers. Each forwards every member that is not overridden. If a contract gains a
 * member, this file stops compiling until its list includes that member.
 */
import { checkObject, checkOptionNames } from './arguments/checks.ts'
import type { Closable } from './contracts/closable.ts'
import { type DurableStateMachine, isDurable } from './contracts/durable-state-machine.ts'
import type { StateMachine } from './contracts/state-machine.ts'
import type { Storage } from './contracts/storage.ts'
import type { Transport, TransportHandlers } from './contracts/transport.ts'
import { beginSnapshot } from './state-machine/begin-snapshot.ts'
import type { NetworkTransport } from './transport/network-transport.ts'

/** Lists every member of a contract, including the optional members. */
type Members<Contract> = Readonly<Record<keyof Contract, true>>

type Method = (...args: unknown[]) => unknown

/**
 * Returns a storage that behaves like `inner`, except for `overrides`. Closing it closes `inner`.
 *
 * @example
 * let appends = 0
 * await using counted = wrapStorage(storage, {
 *   append(...args) {
 *     appends += 1
 *     return storage.append(...args)
 *   },
 * })
 */
export function wrapStorage(inner: Storage, overrides: Partial<Storage>): Storage & Closable {
  return closable(
    wrap<Storage>('wrapStorage', inner, overrides, {
      load: true,
      append: true,
      entries: true,
      compact: true,
      writeSnapshot: true,
      dropUnfinished: true,
      readSnapshot: true,
      bytesOnDisk: true,
      freeBytes: true,
      [Symbol.asyncDispose]: true,
    }),
  )
}

/**
 * Returns a transport that behaves like `inner`, except for `overrides`. Closing it closes `inner`.
 * To intercept incoming messages, override `start` and use {@link wrapHandlers}.
 */
export function wrapTransport<Tls extends object>(
  inner: NetworkTransport<Tls>,
  overrides: Partial<NetworkTransport<Tls>>,
): NetworkTransport<Tls> & Closable
export function wrapTransport(inner: Transport, overrides: Partial<Transport>): Transport & Closable
export function wrapTransport(
  inner: Transport,
  overrides: Partial<Transport>,
): Transport & Closable {
  const members: Members<NetworkTransport<object>> = {
    nodeId: true,
    maxMessageBytes: true,
    reportsPeerStatus: true,
    raftGroup: true,
    isRunningAt: true,
    certificateExpirySeconds: true,
    start: true,
    setPeers: true,
    send: true,
    sendSnapshot: true,
    address: true,
    renewTls: true,
    [Symbol.asyncDispose]: true,
  }
  return closable(wrap<Transport>('wrapTransport', inner, overrides, members))
}

/** Returns transport handlers that behave like `inner`, except for `overrides`. */
export function wrapHandlers(
  inner: TransportHandlers,
  overrides: Partial<TransportHandlers>,
): TransportHandlers {
  return wrap('wrapHandlers', inner, overrides, {
    acceptsReordering: true,
    onMessage: true,
    onSnapshot: true,
    onUnreachable: true,
    onDown: true,
    onUp: true,
  })
}

/**
 * Returns a state machine that behaves like `inner`, except for `overrides`. If the `snapshot`
 * method of `inner` is an async generator, the node applies no commands during a snapshot, even if
 * the method is overridden. Throws a TypeError if `inner` is a {@link DurableStateMachine}.
 */
export function wrapStateMachine<Result>(
  inner: StateMachine<Result>,
  overrides: Partial<StateMachine<Result>>,
): StateMachine<Result> {
  const wrapper = wrap('wrapStateMachine', inner, overrides, {
    durableIndex: true,
    syncPoint: true,
    saveSyncPoint: true,
    attach: true,
    apply: true,
    prepareSnapshot: true,
    canSnapshot: true,
    snapshot: true,
    restore: true,
  })
  if (isDurable(inner))
    throw new TypeError('the state machine is durable: use wrapDurableStateMachine')
  // The node pauses commands for a generator, but can inspect only the wrapper's method.
  if (readsLiveState(inner) || readsLiveState(overrides)) {
    const owner = overrides.snapshot === undefined ? inner : (overrides as typeof inner)
    wrapper.snapshot = async function* () {
      yield* beginSnapshot(owner).chunks
    }
  }
  return wrapper
}

/**
 * Returns a durable state machine that behaves like `inner`, except for `overrides`. If `inner` is
 * disposable, so is the result.
 */
export function wrapDurableStateMachine<Result>(
  inner: DurableStateMachine<Result>,
  overrides: Partial<DurableStateMachine<Result>>,
): DurableStateMachine<Result> {
  const members: Members<DurableStateMachine & AsyncDisposable> = {
    needsInitialSnapshot: true,
    attach: true,
    apply: true,
    loadSnapshot: true,
    persist: true,
    readSnapshot: true,
    snapshotBase: true,
    writeSnapshot: true,
    adopt: true,
    [Symbol.asyncDispose]: true,
  }
  return wrap<DurableStateMachine<Result>>('wrapDurableStateMachine', inner, overrides, members)
}

function wrap<Contract extends object>(
  caller: string,
  inner: Contract,
  overrides: Partial<Contract>,
  members: Members<Contract>,
): Contract {
  checkObject('inner', inner)
  checkObject('overrides', overrides)
  const methods = Object.entries(overrides).filter(([, value]) => typeof value === 'function')
  checkOptionNames(caller, Object.fromEntries(methods), Object.keys(members))
  const wrapper = {} as Contract
  for (const name of Reflect.ownKeys(members) as (keyof Contract)[]) {
    const owner = overrides[name] === undefined ? inner : overrides
    // Look up each member when it is used. For example, `durableIndex` may be set later.
    if (typeof owner[name] === 'function')
      wrapper[name] = ((...args: unknown[]) => (owner[name] as Method)(...args)) as never
    else if (name in owner)
      Object.defineProperty(wrapper, name, { get: () => owner[name], enumerable: true })
  }
  return wrapper
}

/** Whether `snapshot` is a generator or an async function. Regular functions have no tag. */
function readsLiveState({ snapshot }: { readonly snapshot?: object }): boolean {
  return Symbol.toStringTag in Object(snapshot)
}

function closable<Layer extends AsyncDisposable>(layer: Layer): Layer & Closable {
  return Object.assign(layer, { close: async () => await layer[Symbol.asyncDispose]() })
}
