import {
  type Applied,
  bindContext,
  checkWaiting,
  type NodeStatus,
  type ProposeOptions,
  RaftError,
  type StartedNode,
  type Waiting,
  Watchers,
} from '@coracle/raft-core'
import { checkBytes, checkFunction } from '@coracle/raft-core/checks'
import { succeeds } from '../../member/context.ts'
import type { NodeOperation, ToWorker } from '../shared/calls.ts'
import type { SharedStatus } from '../shared/shared-status.ts'
import { clone } from './cloneable.ts'
import type { Requests } from './requests.ts'
import type { StateMachineHost } from './state-machine-host.ts'

interface Parts<Result> {
  readonly worker: ToWorker
  readonly requests: Requests
  readonly machine: StateMachineHost<Result>
  readonly status: SharedStatus
  readonly stopped: Promise<Error | null>
}

/** Creates a main-thread proxy for the Raft node that runs in the worker thread. */
export function remoteNode<Result>(parts: Parts<Result>): StartedNode<Result> {
  const { worker, requests, machine } = parts
  const status = (): NodeStatus => {
    // Commands are applied on the main thread, so the worker's `appliedIndex` can lag behind.
    // Report the higher of the two indexes.
    const shared = parts.status.read()
    const { appliedIndex } = machine
    return appliedIndex > shared.appliedIndex ? { ...shared, appliedIndex } : shared
  }
  const watchers = new Watchers(status())
  worker.serve({ statusChanged: () => watchers.notifyIfChanged(status()) })
  const stopped = parts.stopped.finally(() => {
    if (status().removed) watchers.notify()
    watchers.stop()
  })
  const propose = proposer(parts)
  const operate = <Value>(
    name: NodeOperation,
    args: readonly unknown[],
    waiting: Waiting & { readonly expectedIndex?: number } = {},
  ): Promise<Value> =>
    requests.run('operations', waiting, (signal) => {
      const call = { name, args, options: { expectedIndex: waiting.expectedIndex } }
      return worker.call('operate', clone(`an argument of ${name}`, call), signal) as Promise<Value>
    })
  const close = async (): Promise<void> => {
    await succeeds(worker.call('closeNode', null))
  }
  return {
    id: status().id,
    async propose(command, options = {}) {
      checkBytes('command', command)
      return await requests.run(
        'proposals',
        options,
        () => propose(command, options),
        command.length,
      )
    },
    read: (options = {}) =>
      requests.run('reads', options, (signal) => {
        const { consistency = 'linearizable' } = options
        return worker.call('read', clone('consistency', consistency), signal)
      }),
    snapshot: (waiting = {}) =>
      requests.run('operations', waiting, (signal) =>
        worker.call('snapshot', machine.appliedIndex, signal),
      ),
    reconfigure: (changes, waiting = {}) =>
      requests.run('operations', waiting, async (signal) => {
        requests.options = await worker.call('reconfigure', clone('changes', changes), signal)
        return { ...requests.options }
      }),
    transferLeadership: (to, waiting) => operate('transferLeadership', [to], waiting),
    forgetLeader: (waiting) => operate('forgetLeader', [], waiting),
    changeMembership: (changes, options) => operate('changeMembership', [changes], options),
    addMember: (peer, waiting) => operate('addMember', [peer], waiting),
    replaceMember: (replacement, waiting) => operate('replaceMember', [replacement], waiting),
    status,
    watch(waiting = {}) {
      checkWaiting(waiting)
      return watchers.watch(status, waiting)
    },
    stopped,
    close,
    [Symbol.asyncDispose]: close,
  }
}

/**
 * Creates the `propose` function for the main thread. It keeps each proposal's `isWanted` callback,
 * so that the worker's `ProposalGate` can check for cancellation later.
 */
function proposer<Result>({
  worker,
  requests,
  machine,
  status,
}: Parts<Result>): (command: Uint8Array, options: ProposeOptions) => Promise<Applied<Result>> {
  const checks = new Map<number, () => boolean>()
  let lastId = 0
  const isCancelled = (id: number): boolean => checks.get(id)?.() === false
  worker.serve({ findUnwanted: (ids) => ids.filter(isCancelled) })
  return async (command, { signal, isWanted }) => {
    const id = ++lastId
    let wantedIn: number | null = null
    try {
      if (isWanted !== undefined) {
        checkFunction('isWanted', isWanted)
        checks.set(id, bindContext(isWanted))
        // Defer the `isWanted` callback if there is no leader or the command is too large. Callers
        // use the callback to track whether a command may have been sent: if it never ran, a failed
        // proposal had no effect.
        const { leader, term } = status.read()
        wantedIn = leader !== null && command.length <= requests.options.maxCommandBytes ? term : 0
        if (wantedIn > 0 && isCancelled(id))
          throw new RaftError('PROPOSAL_DROPPED', 'the proposal was cancelled before it was sent')
      }
      const proposal = { id, command: new Uint8Array(command), wantedIn }
      const { index, term } = await worker.call('propose', proposal, signal)
      return { index, term, result: machine.resultAt(index) }
    } finally {
      checks.delete(id)
    }
  }
}
