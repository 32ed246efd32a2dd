import type { EtcdClient } from '@coracle/etcd-client'
import { fromBigInt } from '@coracle/etcd-protocol'
import { AlarmRequest_AlarmAction, AlarmType } from '@coracle/etcd-protocol/wire'

/**
 * Simulates a full database by raising the NOSPACE alarm. Disposing the result clears the alarm.
 */
export async function pretendFull(admin: EtcdClient): Promise<AsyncDisposable> {
  const { memberId } = await admin.status()
  await admin.raw.call('etcdserverpb.Maintenance/Alarm', {
    action: AlarmRequest_AlarmAction.ACTIVATE,
    alarm: AlarmType.NOSPACE,
    memberID: fromBigInt(memberId),
  })
  return { [Symbol.asyncDispose]: () => admin.alarms.disarm({ memberId, type: 'NOSPACE' }) }
}
