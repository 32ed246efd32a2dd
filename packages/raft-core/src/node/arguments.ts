/**
 * Validates and copies the arguments of node methods. Validation happens before a request is
 * queued, because an exception in the run loop would stop the node. Copying prevents the caller
 * from modifying a queued request.
 */
import {
  checkArray,
  checkInteger,
  checkMethods,
  checkObject,
  checkOptionNames,
  checkSignal,
  checkString,
  type NameHints,
  wrongType,
} from '../arguments/checks.ts'
import { checkPeerNames } from '../arguments/peer-names.ts'
import { encodeMembership } from '../codec/records.ts'
import { type DurableStateMachine, isDurable } from '../contracts/durable-state-machine.ts'
import type { StateMachine } from '../contracts/state-machine.ts'
import type { Storage } from '../contracts/storage.ts'
import {
  bootstrapMembership,
  type Membership,
  type MembershipChange,
  type NodeId,
  type Peer,
} from '../types.ts'
import type { ReadOptions, Waiting } from './requests.ts'

const MAX_ID_BYTES = 255

export function checkWaiting(options: Waiting): void {
  checkObject('options', options)
  if ('aborted' in options) throw wrongType('options', '{ signal }', options)
  checkSignal('signal', options.signal)
}

interface CallNames extends NameHints {
  readonly known: readonly string[]
}

const ONLY_SIGNAL: CallNames = { known: ['signal'] }
const CALL_NAMES = new Map<string, CallNames>([
  // A proposal is at least as consistent as any read with which it shares its options.
  [
    'propose',
    {
      known: ['signal', 'isWanted'],
      unlisted: ['isUrgent', 'isCommitEnough', 'isImmutable', 'consistency'],
    },
  ],
  ['read', { known: ['signal', 'consistency'] }],
  ['backup', { known: ['signal', 'consistency'], unlisted: ['encode'] }],
  [
    'changeMembership',
    { known: ['signal', 'expectedIndex', 'force'], unlisted: ['isWanted', 'isImmediate'] },
  ],
])
const CONSISTENCY_NAMES = ['maxLagMs', 'atLeast']

/** Rejects the unknown options of a method of a node or a member. Does not allocate. */
export function checkCallOptions(method: string, options: ReadOptions | undefined): void {
  const names = CALL_NAMES.get(method) ?? ONLY_SIGNAL
  checkOptionNames(method, options, names.known, names)
  checkOptionNames('consistency', options?.consistency, CONSISTENCY_NAMES)
}

export function checkStorage(storage: Storage): void {
  checkMethods('storage', storage, ['load', 'append', 'entries', 'compact'])
  checkMethods('storage', storage, ['writeSnapshot', 'dropUnfinished', 'readSnapshot'])
}

export function checkStateMachine(machine: StateMachine | DurableStateMachine): void {
  const name = 'stateMachine'
  checkMethods(name, machine, ['apply'])
  if (isDurable(machine)) {
    checkMethods(name, machine, [
      'loadSnapshot',
      'persist',
      'readSnapshot',
      'writeSnapshot',
      'adopt',
    ])
  } else {
    checkMethods(name, machine, ['snapshot', 'restore'])
    checkInteger(`${name}.durableIndex`, machine.durableIndex ?? 0)
    if (machine.saveSyncPoint === undefined) return
    checkMethods(name, machine, ['saveSyncPoint'])
    // Without these, a restart would apply commands twice, or find that the log has a gap.
    for (const property of ['durableIndex', 'syncPoint'])
      if (!(property in machine))
        throw new TypeError(`${name} has saveSyncPoint, so it also needs ${property}`)
    checkString(`${name}.syncPoint`, machine.syncPoint ?? '')
  }
}

export function membershipFrom(membership: Membership | readonly Peer[]): Membership {
  if (isList(membership)) return bootstrapMembership(peersFrom('membership', membership))
  checkMembership(membership)
  return membership
}

function isList(membership: Membership | readonly Peer[]): membership is readonly Peer[] {
  return Array.isArray(membership)
}

export function checkMembership(membership: Membership): void {
  const { voters, outgoing, learners, peers, removed } = membership
  if (![voters, outgoing, learners, peers, removed].every((list) => Array.isArray(list)))
    throw wrongType(
      'membership',
      'the result of bootstrapMembership(peers), or a list of peers',
      membership,
    )
  peersFrom('membership.peers', peers)
  // Called only for validation: the encoder throws if the member lists are inconsistent.
  encodeMembership(membership)
}

export function idFrom(name: string, id: NodeId): NodeId {
  const { length } = new TextEncoder().encode(textFrom(name, id))
  if (length > MAX_ID_BYTES)
    throw new RangeError(`${name} must have at most ${MAX_ID_BYTES} bytes, not ${length}`)
  return id
}

/** Validates that the string can be encoded as UTF-8. */
export function textFrom(name: string, text: string): string {
  checkString(name, text)
  if (/\p{Surrogate}/u.test(text)) throw new RangeError(`${name} contains a lone surrogate`)
  return text
}

export function peerFrom(name: string, peer: Peer): Peer {
  checkObject(name, peer)
  checkPeerNames(name, peer)
  return { id: idFrom(`${name}.id`, peer.id), address: textFrom(`${name}.address`, peer.address) }
}

export function peersFrom(name: string, peers: readonly Peer[]): readonly Peer[] {
  checkArray(name, peers)
  return Array.from(peers, (peer, at) => peerFrom(`${name}[${at}]`, peer))
}

export function changesFrom(changes: readonly MembershipChange[]): readonly MembershipChange[] {
  checkArray('changes', changes)
  return Array.from(changes, (change, at) => changeFrom(`changes[${at}]`, change))
}

function changeFrom(name: string, change: MembershipChange): MembershipChange {
  checkObject(name, change)
  const { type } = change
  switch (type) {
    case 'add-voter':
    case 'add-learner':
    case 'move':
      checkOptionNames(name, change, ['type', 'peer'])
      return { type, peer: peerFrom(`${name}.peer`, change.peer) }
    case 'promote-learner':
    case 'demote-voter':
    case 'remove':
      checkOptionNames(name, change, ['type', 'id'])
      return { type, id: idFrom(`${name}.id`, change.id) }
  }
  throw new TypeError(
    `${name}.type must be add-voter, add-learner, move, promote-learner, demote-voter or remove, ` +
      `not ${String(type)}`,
  )
}
