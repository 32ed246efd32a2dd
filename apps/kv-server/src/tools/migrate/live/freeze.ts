/** Stops the writes at the source. Under a CORRUPT alarm, etcd rejects every write and serves reads. */
import { type Freeze, freezeId, freezeOf, fromBigInt } from '@coracle/etcd-protocol'
import { AlarmRequest_AlarmAction, AlarmType } from '@coracle/etcd-protocol/wire'
import type { Cluster } from './cluster.ts'
import type { Target, TargetState } from './target.ts'

/** Each attempt to switch has an alarm of its own, so undoing one never ends the freeze of another. */
export function freezeFor({ id, hasPhases }: Target, { epoch }: TargetState): Freeze {
  // Both numbers must fit into the member id of the alarm. Attempt 0 is for a target without
  // epochs.
  return { target: Number(BigInt.asUintN(32, id)), attempt: hasPhases ? 1 + (epoch % 0xff_ff) : 0 }
}

/** One item for each CORRUPT alarm: null if no move has raised it. */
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
