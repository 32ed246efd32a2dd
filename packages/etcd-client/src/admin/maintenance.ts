/** Status, backups and alarms. */
import { createHash } from 'node:crypto'
import { Code, toSafeInteger, toUnsigned } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import { choice, id64 } from '../arguments.ts'
import type { Caller } from '../call/caller.ts'
import { ClientError } from '../call/client-error.ts'
import type { CallOptions } from '../call/options.ts'
import { revisionOf } from '../kv/answers.ts'
import { withPrintableIds } from '../printable.ts'

export interface Status {
  readonly clusterId: bigint
  readonly memberId: bigint
  /** The id of the leader, or null if the member knows none. */
  readonly leader: bigint | null
  readonly isLearner: boolean
  readonly version: string
  readonly revision: number
  readonly raftTerm: number
  readonly raftIndex: number
  readonly raftAppliedIndex: number
  readonly dbSizeBytes: number
  readonly dbSizeInUseBytes: number
  /** Alarms, and the lack of a leader. */
  readonly errors: readonly string[]
}

export interface Alarm {
  readonly memberId: bigint
  readonly type: 'NOSPACE' | 'CORRUPT'
}

export interface Alarms {
  list(options?: CallOptions): Promise<readonly Alarm[]>
  disarm(alarm: Alarm, options?: CallOptions): Promise<void>
}

/** These concern the member that answers. For a certain one, use a client with its endpoint alone. */
export interface Maintenance {
  status(options?: CallOptions): Promise<Status>
  /**
   * The bytes of a backup, as `etcdctl snapshot save` writes them. The file is whole only if the
   * iteration ends without an error; DATA_LOSS if its digest is wrong. A timeout ends with the first bytes.
   */
  snapshot(options?: CallOptions): AsyncIterable<Uint8Array>
  /** Returns free space to the file system. The client's default timeout ends when the request is sent. */
  defragment(options?: CallOptions): Promise<void>
  /** Hands leadership to a voter. FAILED_PRECONDITION unless the member is the leader. */
  moveLeader(id: bigint, options?: CallOptions): Promise<void>
  readonly alarms: Alarms
}

export function maintenance(caller: Caller): Maintenance {
  return {
    status: async (options) =>
      statusOf(await caller.call('etcdserverpb.Maintenance/Status', {}, options)),
    snapshot: (options) =>
      verifySnapshot(caller.stream('etcdserverpb.Maintenance/Snapshot', {}, options)),
    async defragment(options) {
      await caller.call('etcdserverpb.Maintenance/Defragment', {}, options)
    },
    async moveLeader(id, options) {
      await caller.call(
        'etcdserverpb.Maintenance/MoveLeader',
        { targetID: id64('id', id) },
        options,
      )
    },
    alarms: alarms(caller),
  }
}

function alarms(caller: Caller): Alarms {
  const { GET, DEACTIVATE } = wire.AlarmRequest_AlarmAction
  const { NOSPACE, CORRUPT } = wire.AlarmType
  return {
    async list(options) {
      const response = await caller.call('etcdserverpb.Maintenance/Alarm', { action: GET }, options)
      return response.alarms.map(({ memberID, alarm }) =>
        withPrintableIds<Alarm>({
          memberId: toUnsigned(memberID),
          type: alarm === NOSPACE ? 'NOSPACE' : 'CORRUPT',
        }),
      )
    },
    async disarm({ memberId, type }, options) {
      const alarm = choice('type', type, { NOSPACE, CORRUPT })
      const request = { action: DEACTIVATE, memberID: id64('memberId', memberId), alarm }
      await caller.call('etcdserverpb.Maintenance/Alarm', request, options)
    },
  }
}

function statusOf(response: wire.StatusResponse): Status {
  return withPrintableIds({
    clusterId: toUnsigned(response.header?.cluster_id),
    memberId: toUnsigned(response.header?.member_id),
    leader: toUnsigned(response.leader) || null,
    isLearner: response.isLearner,
    version: response.version,
    revision: revisionOf(response),
    raftTerm: toSafeInteger(response.raftTerm),
    raftIndex: toSafeInteger(response.raftIndex),
    raftAppliedIndex: toSafeInteger(response.raftAppliedIndex),
    dbSizeBytes: toSafeInteger(response.dbSize),
    dbSizeInUseBytes: toSafeInteger(response.dbSizeInUse),
    errors: response.errors,
  })
}

const DIGEST_BYTES = 32

/**
 * The bytes of a snapshot, which ends with the SHA-256 of all that came before. That digest is passed on
 * only if it matches, so a reader that counts bytes cannot take a damaged snapshot for a whole one.
 *
 * @internal
 */
export async function* verifySnapshot(
  responses: AsyncIterable<wire.SnapshotResponse>,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  let tail = Buffer.alloc(0)
  for await (const { blob } of responses) {
    const unhashed = Buffer.concat([tail, blob])
    const content = unhashed.subarray(0, -DIGEST_BYTES)
    hash.update(content)
    tail = unhashed.subarray(-DIGEST_BYTES)
    if (content.length > 0) yield content
  }
  if (!hash.digest().equals(tail))
    throw new ClientError({
      code: Code.DATA_LOSS,
      message: 'the snapshot does not match its digest; take another one',
    })
  yield tail
}
