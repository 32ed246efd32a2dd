/** Blocks writes on the source by raising a CORRUPT alarm, which makes etcd read-only. */
import { fromBigInt } from '@coracle/etcd-protocol'
import { type Freeze, freezeId, freezeOf } from '@coracle/etcd-protocol/internal'
import { AlarmRequest_AlarmAction, AlarmType } from '@coracle/etcd-protocol/wire'
import type { Cluster } from './cluster.ts'
import type { Target, TargetState } from './target.ts'

/**
 * Returns the identifier of the alarm that makes the source read-only. Each cutover attempt gets
 * its own alarm, so rolling back one attempt cannot clear another attempt's alarm.
 */
export function freezeFor({ id, hasPhases }: Target, { epoch }: TargetState): Freeze {
  // The target ID and attempt number are encoded in the alarm's member ID. The attempt is 0 if the
  // target does not track migration state.
  return { target: Number(BigInt.asUintN(32, id)), attempt: hasPhases ? 1 + (epoch % 0xff_ff) : 0 }
}

/**
 * Lists the cluster's CORRUPT alarms. Each item identifies the migration that raised the alarm, or
 * is null if no migration raised it.
 */
export async function fetchFreezes({ client }: Cluster): Promise<readonly (Freeze | null)[]> {
  const alarms = await client.alarms.list()
  return alarms.filter(({ type }) => type === 'CORRUPT').map(({ memberId }) => freezeOf(memberId))
}

export async function freeze({ client }: Cluster, by: Freeze): Promise<void> {
  await client.raw.call('etcdserverpb.Maintenance/Alarm', {
    action: AlarmRequest_AlarmAction.ACTIVATE,
    memberID: fromBigInt(freezeId(by)),
    alarm: AlarmType.CORRUPT,
  })
}

export function unfreeze({ client }: Cluster, by: Freeze): Promise<void> {
  return client.alarms.disarm({ memberId: freezeId(by), type: 'CORRUPT' })
}
