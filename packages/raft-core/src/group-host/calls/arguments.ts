/** Validates the options of a host, and the arguments of its methods. */
import {
  checkArray,
  checkFunction,
  checkInteger,
  checkMethods,
  checkObject,
  checkOptional,
  checkOptionNames,
  wrongType,
} from '../../arguments/checks.ts'
import { idFrom, peersFrom } from '../../node/arguments.ts'
import { checkPropertyNames } from '../../option-names.ts'
import { processOf } from '../../shared-transport/replica-id.ts'
import type { NodeId, Peer } from '../../types.ts'
import { warnThrough } from '../../warnings/callbacks.ts'
import type { Warn } from '../../warnings/warnings.ts'
import type { GroupHostOptions, GroupSelection, HostedGroup, Move } from '../contract.ts'

/** Leaves space for a generation within the 255 bytes of a node id. */
const MAX_ID_BYTES = 240

const MIN_UNLOAD_MS = 1_000

const OPTIONS = [
  'transport',
  'disk',
  'peers',
  'start',
  'deleteState',
  'onWarning',
  'allowRollback',
  'unloadAfterMs',
  'maxLoadedGroups',
  'maxPacedGroups',
  'id',
  'maxQueuedBytes',
  'maxInflightBytes',
  'environment',
] as const

/** Returns the function that receives the host's warnings. */
export function checkHostOptions<Group extends HostedGroup>(
  options: GroupHostOptions<Group>,
): Warn {
  checkObject('options', options)
  checkOptionNames('startGroupHost', options, OPTIONS)
  checkMethods('transport', options.transport, ['start', 'setPeers', 'send', 'sendSnapshot'])
  checkFunction('start', options.start)
  checkOptional(options, {
    deleteState: 'function',
    onWarning: 'function',
  })
  const { allowRollback = false, unloadAfterMs, maxLoadedGroups } = options
  // An environment variable that is meant to disable the option must not start a restore.
  const isLabel =
    typeof allowRollback === 'string' && !/^(false|no|off|0)?$/i.test(allowRollback.trim())
  if (!isLabel && typeof allowRollback !== 'boolean')
    throw wrongType('allowRollback', 'a boolean, or a label such as a date', allowRollback)
  if (unloadAfterMs !== undefined) checkInteger('unloadAfterMs', unloadAfterMs, MIN_UNLOAD_MS)
  if (maxLoadedGroups !== undefined) checkInteger('maxLoadedGroups', maxLoadedGroups, 1)
  return warnThrough(options.onWarning)
}

export function processesFrom(peers: readonly Peer[]): readonly Peer[] {
  const processes = peersFrom('peers', peers)
  for (const { id } of processes)
    if (processOf(id) !== id || new TextEncoder().encode(id).length > MAX_ID_BYTES)
      throw new RangeError(
        `the id of a process has at most ${MAX_ID_BYTES} bytes, and does not end with ~ and a number: ${JSON.stringify(id)}`,
      )
  if (new Set(processes.map(({ id }) => id)).size < processes.length)
    throw new RangeError('peers must list each process only once')
  return processes
}

/** A misspelt or undefined `to` must not turn a move into a removal. */
export function moveFrom(move: Move): Move {
  checkObject('move', move)
  checkPropertyNames('move', move, ['from', 'to', 'members'])
  if ('members' in move) {
    if (Object.keys(move).length > 1) throw new RangeError('members excludes from and to')
    return { members: membersFrom(move.members) }
  }
  for (const [key, process] of Object.entries(move)) idFrom(key, process)
  if (Object.keys(move).length === 0)
    throw new RangeError('a move needs from, to or both, or members')
  if (move.from !== move.to) return { ...move }
  throw new RangeError(
    'from and to must differ. To rebuild a replica, remove it, and then add it again',
  )
}

export function membersFrom(members: readonly NodeId[] | undefined): readonly NodeId[] {
  checkArray('members', members)
  const ids = Array.from(members ?? [], (member, at) => idFrom(`members[${at}]`, member))
  if (ids.length > 0 && new Set(ids).size === ids.length) return ids
  throw new RangeError('members must list at least one process, and each only once')
}

/** `get` and `delete` had one parameter, so a program may pass them to `map`, which adds an index. */
export function optionsFrom(options: GroupSelection | undefined): GroupSelection {
  return options === undefined || typeof options === 'number' ? {} : options
}

/** An `identity` that is undefined, as after a failed lookup, must not select any group of the name. */
export function identityFrom(options: GroupSelection): string | undefined {
  if (!('identity' in options)) return undefined
  if (options.identity === '') throw new TypeError('identity must not be empty')
  if (typeof options.identity === 'string') return options.identity
  throw wrongType('identity', 'an identity from describe', options.identity)
}

export function findProcess(peers: readonly Peer[], id: NodeId): Peer {
  const peer = peers.find((each) => each.id === id)
  if (peer === undefined)
    throw new RangeError(`peers does not list the process ${JSON.stringify(id)}`)
  return peer
}
