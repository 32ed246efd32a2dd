import type {
  Applied,
  Environment,
  MembershipChangeOptions,
  NodeStatus,
  ProposeOptions,
  RunningNode,
  Term,
} from '@coracle/raft-core'
import {
  checkCallOptions,
  checkWaiting,
  stoppedStatus,
  Watchers,
} from '@coracle/raft-core/internal'
import { checkBytes } from '@coracle/raft-core/checks'
import { succeeds } from '../../member/context.ts'
import type { NodeOperation, ToWorker } from '../shared/calls.ts'
import type { SharedStatus } from '../shared/shared-status.ts'
import type { Approvals } from './approvals.ts'
import { clone } from './cloneable.ts'
import type { Requests } from './requests.ts'
import type { StallDetector } from './stall-detector.ts'
import type { StateMachineHost } from './state-machine-host.ts'

interface Parts<Result> {
  readonly environment: Environment
  readonly worker: ToWorker
  readonly requests: Requests
  readonly approvals: Approvals
  readonly stalls: StallDetector
  readonly machine: StateMachineHost<Result>
  readonly status: SharedStatus
  readonly stopped: Promise<Error | null>
}

/** Creates a main-thread proxy for the Raft node that runs in the worker thread. */
export function remoteNode<Result>(
  parts: Parts<Result>,
): Omit<RunningNode<Result>, 'backup' | 'metrics'> {
  const { worker, requests, approvals, stalls, machine } = parts
  let isStopped = false
  const status = (): NodeStatus => {
    const shared = parts.status.read()
    // Commands are applied on the main thread, so the worker's `appliedIndex` can lag behind.
    // Report the later of the two positions.
    const { appliedIndex, appliedTerm } = machine
    const known =
      appliedIndex > shared.appliedIndex ? { ...shared, appliedIndex, appliedTerm } : shared
    // A worker that has crashed cannot publish its final status.
    if (isStopped) return stoppedStatus(known)
    // A stalled worker cannot learn of an election, so its view of the leader expires.
    return stalls.isStalled ? { ...known, role: 'follower', leader: null, peers: [] } : known
  }
  const watchers = new Watchers(status())
  /** The latest term to which the watchers have had time to react, for example by aborting a task. */
  let reportedTerm = status().term
  const statusChanged = (): void => {
    const latest = status()
    watchers.notifyIfChanged(latest)
    parts.environment.schedule(() => (reportedTerm = latest.term))
  }
  worker.serve({ statusChanged })
  stalls.onChange = statusChanged
  const stopped = parts.stopped.finally(() => {
    isStopped = true
    if (status().removed) watchers.notify()
    watchers.stop()
  })
  const operate = <Value>(
    name: NodeOperation,
    args: readonly unknown[],
    waiting: MembershipChangeOptions = {},
  ): Promise<Value> =>
    requests.run('operations', waiting, (signal) => {
      checkCallOptions(name, waiting)
      const { expectedIndex, force, isImmediate } = waiting
      const call = clone(`an argument of ${name}`, {
        name,
        args,
        options: { expectedIndex, force, isImmediate },
      })
      return approvals.run(waiting, status().term, (approval) =>
        worker.call('operate', { ...call, approval }, signal),
      ) as Promise<Value>
    })
  const close = async (): Promise<void> => {
    await succeeds(worker.call('closeNode', null))
  }
  return {
    id: status().id,
    async propose(command, options = {}) {
      checkBytes('command', command)
      checkCallOptions('propose', options)
      return await requests.run(
        'proposals',
        options,
        () => propose(parts, command, options, reportedTerm),
        command.length,
      )
    },
    read: (options = {}) =>
      requests.run('reads', options, (signal) => {
        checkCallOptions('read', options)
        const { consistency = 'linearizable' } = options
        return worker.call('read', clone('consistency', consistency), signal)
      }),
    maxCommandBytes: () => requests.options.maxCommandBytes,
    readLog: (from) => requests.run('operations', {}, () => worker.call('readLog', from)),
    snapshot: (waiting = {}) =>
      requests.run('operations', waiting, (signal) => {
        checkCallOptions('snapshot', waiting)
        return worker.call('snapshot', machine.appliedIndex, signal)
      }),
    reconfigure: (changes, waiting = {}) =>
      requests.run('operations', waiting, async (signal) => {
        checkCallOptions('reconfigure', waiting)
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
      checkCallOptions('watch', waiting)
      return watchers.watch(status, waiting)
    },
    stopped,
    close,
    [Symbol.asyncDispose]: close,
  }
}

/**
 * Approves the proposal only for `term`. The shared status may already show a later term, in which a
 * leader-only task is about to be aborted.
 */
function propose<Result>(
  { worker, requests, approvals, machine, status }: Parts<Result>,
  command: Uint8Array,
  options: ProposeOptions,
  term: Term,
): Promise<Applied<Result>> {
  // Defer the `isWanted` callback if there is no leader or the command is too large. Callers use the
  // callback to track whether a command may have been sent: if it never ran, a failed proposal had
  // no effect.
  const { leader } = status.read()
  const maySend = leader !== null && command.length <= requests.options.maxCommandBytes
  return approvals.run(options, maySend ? term : 0, async (approval) => {
    const proposal = {
      command: new Uint8Array(command),
      approval,
      isUrgent: options.isUrgent === true,
      isCommitEnough: options.isCommitEnough === true,
    }
    const position = await worker.call('propose', proposal, options.signal)
    const { index } = position
    const isEarly = proposal.isCommitEnough && !machine.hasResultAt(index)
    const result = isEarly ? (undefined as Result) : machine.resultAt(index)
    return { index, term: position.term, result }
  })
}
