import { fromBigInt, toUnsigned } from '@coracle/etcd-protocol'
import type { AlarmMember } from '@coracle/etcd-protocol/wire'
import type { Alarm, AlarmType } from '@coracle/kv-state-machine'

/** Alarm types, indexed by their protobuf enum value. Index 0 is etcd's NONE. */
const TYPES: readonly (AlarmType | null)[] = [null, 'no-space', 'corrupt']

/** Returns null for NONE and for unknown alarm types. */
export function alarmTypeFrom(type: number): AlarmType | null {
  return TYPES[type] ?? null
}

export function alarmTo({ memberId, type }: Alarm): AlarmMember {
  return { memberID: fromBigInt(BigInt(`0x${memberId}`)), alarm: TYPES.indexOf(type) }
}

/** Returns null for an unknown alarm type. */
export function alarmFrom({ memberID, alarm }: AlarmMember): Alarm | null {
  const type = alarmTypeFrom(alarm)
  return type === null ? null : { memberId: toUnsigned(memberID).toString(16), type }
}
