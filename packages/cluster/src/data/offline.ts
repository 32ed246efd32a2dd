/** What an operator does with backups, and with the data of a member that is not running. */
import {
  bootstrapMembership,
  type DurableStateMachine,
  type Environment,
  type Position,
  RaftError,
  recoverCluster,
  type Recovery,
  type SnapshotMeta,
  type StateMachine,
  type Storage,
  systemEnvironment,
} from '@coracle/raft-core'
import { fileStorage } from '@coracle/storage-file'
import { checkOptionNames, checkLocationOrStorage, NO_ADDRESS } from '../options.ts'
import { type BackupInfo, BackupReader } from './backup-format.ts'
import type { BackupSource } from './backup-source.ts'
import { drawId, MemberData } from './member-data.ts'
import { checkBumps, raise } from './raise.ts'

/** The data of a member that is not running: exactly one of `location` and `storage`. */
export interface DataOptions {
  readonly location?: string
  /** It is loaded, so open it anew before a member starts with it. The caller disposes it. */
  readonly storage?: Storage
  /** The source of new ids, and the clock. Default: the system's. */
  readonly environment?: Environment
}

export interface RestoreOptions extends DataOptions {
  /**
   * Added to the term of the backup; 0 keeps it. By default the term is taken from the time of day, so
   * that it exceeds all that followed the backup, also in an earlier restore of it.
   */
  readonly bumpTerm?: number
}

export interface RecoverOptions extends DataOptions {
  /** The state machine of the survivor, if it is durable. Open it anew before the member starts. */
  readonly stateMachine?: DurableStateMachine
}

const DATA_OPTIONS = ['location', 'storage', 'environment']

/**
 * Checks a backup without a cluster, and loads its state into `stateMachine`, which must be new.
 * Rejects with a RangeError if the backup is damaged; the state machine must not be used then.
 *
 * @example
 * const { index } = await readBackup(createReadStream('orders.backup'), stateMachine)
 */
export async function readBackup(
  backup: BackupSource,
  stateMachine?: Pick<StateMachine, 'restore'> | DurableStateMachine,
): Promise<BackupInfo> {
  await using reader = new BackupReader(backup)
  const info = await reader.readInfo()
  try {
    if (stateMachine !== undefined && 'persist' in stateMachine) {
      const { signal } = new AbortController()
      await stateMachine.loadSnapshot({ signal })
      await stateMachine.writeSnapshot(toSnapshotMeta(info, 'reader'), reader.readSnapshot())
      await stateMachine.adopt({ signal })
    } else await stateMachine?.restore(reader.readSnapshot())
  } finally {
    // A state machine may stop early, or fail on damaged bytes: then the damage is the cause.
    for await (const _ of reader.readSnapshot());
  }
  return info
}

/**
 * Makes an empty directory the only member of a new cluster, with the state of a backup and a higher
 * term. Restore one member, and start the others empty: they join it. The new cluster and the original
 * refuse each other.
 *
 * Rejects with a RangeError if the backup is damaged, and with `WRONG_STORAGE` if the directory has
 * data. It restores nothing then.
 *
 * @example
 * await restoreBackup(createReadStream('orders.backup'), { location: './data' })
 */
export async function restoreBackup(
  backup: BackupSource,
  options: RestoreOptions,
): Promise<BackupInfo> {
  await using reader = new BackupReader(backup)
  const info = await reader.readInfo()
  await restoreSnapshot(info, reader.readSnapshot(), options)
  return info
}

/**
 * The work of {@link restoreBackup}, for packages that check or convert the snapshot.
 *
 * @internal
 */
export async function restoreSnapshot(
  last: Position,
  chunks: AsyncIterable<Uint8Array>,
  options: RestoreOptions,
): Promise<void> {
  checkOptionNames(options, [...DATA_OPTIONS, 'bumpTerm'])
  const { environment = systemEnvironment(), bumpTerm } = options
  checkBumps({ bumpTerm })
  // The first two entries are those that found a cluster and give it its id.
  const position = { term: raise(last.term, bumpTerm, environment), index: Math.max(last.index, 2) }
  await withData(options, async ({ isEmpty, storage }) => {
    if (!isEmpty) throw notEmpty()
    const cluster = 1 + Math.floor(environment.random() * (Number.MAX_SAFE_INTEGER - 1))
    const owner = { node: drawId(environment), cluster }
    const meta = toSnapshotMeta(position, owner.node)
    // The storage counts as empty until it has the whole snapshot, and as restored from then on.
    await storage.append({ reset: null, entries: [], hardState: null, owner })
    await storage.writeSnapshot(meta, chunks)
    const hardState = { term: position.term, votedFor: null, commitIndex: position.index }
    await storage.append({ reset: position, entries: [], hardState })
  })
}

/**
 * Rejects as a restore would, for one that has much to do before it writes.
 *
 * @internal
 */
export async function checkEmpty(options: DataOptions): Promise<void> {
  if (!(await withData(options, async ({ isEmpty }) => isEmpty))) throw notEmpty()
}

/**
 * After the permanent loss of a majority, makes one stopped survivor the only member. Choose the one
 * whose log goes furthest, as the `waiting` events tell: writes that it lacks are lost, even
 * acknowledged ones. The others return with empty directories, after this one unless it is a founder.
 * Before the member has run, a second call changes nothing.
 *
 * Rejects with `RECOVERY_REFUSED` if the directory has no member, and with `LOCKED` if it is in use.
 *
 * @example
 * await recoverMember({ location: './data' })
 */
export async function recoverMember(options: RecoverOptions): Promise<Recovery> {
  checkOptionNames(options, [...DATA_OPTIONS, 'stateMachine'])
  const { environment = systemEnvironment(), stateMachine } = options
  return await withData(options, async (data) => {
    if (data.isEmpty) throw new RaftError('RECOVERY_REFUSED', 'the directory has no data')
    const id = await data.identify(environment)
    const loaded =
      stateMachine && (await data.loadSnapshot(stateMachine, new AbortController().signal))
    const { membership, membershipIndex } = data.atStart
    // A second recovery would hide where the log had ended, which tells whether others have more.
    if (data.recoveredAt !== null && membershipIndex === data.last.index)
      return {
        membership,
        previous: membership,
        position: data.last,
        knownCommitted: membershipIndex,
      }
    return await recoverCluster(data.storage, {
      id,
      members: membership.peers.filter((peer) => peer.id === id),
      commitUncertain: true,
      ...(loaded !== undefined && 'persist' in loaded ? { stateMachine: loaded } : {}),
    })
  })
}

async function withData<Value>(
  options: DataOptions,
  work: (data: MemberData) => Promise<Value>,
): Promise<Value> {
  checkLocationOrStorage(options)
  if (options.storage !== undefined) return await work(await MemberData.load(options.storage))
  await using storage = fileStorage({ location: options.location ?? '' })
  return await work(await MemberData.load(storage))
}

function notEmpty(): RaftError {
  return new RaftError(
    'WRONG_STORAGE',
    'the directory has the data of a member, and is unchanged: restore into an empty one',
  )
}

/** Without an address, the member waits for its contacts as one that ran alone does. */
function toSnapshotMeta({ term, index }: Position, id: string): SnapshotMeta {
  const membership = bootstrapMembership([{ id, address: NO_ADDRESS }])
  return { position: { term, index }, membership, membershipIndex: index }
}
