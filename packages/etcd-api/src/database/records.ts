/** Converts between etcd database values and state machine records. */
import { codecOf, fromBigInt, toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import type {
  Alarm,
  AuthRole,
  AuthUser,
  KeyValue,
  KvChange,
  Lease,
} from '@coracle/kv-state-machine'
import { alarmFrom, alarmTo } from '../protocol/alarm.ts'
import { encodePair, pairBytes } from '../protocol/key-value-encoding.ts'
import { permissionFrom, permissionTo } from '../protocol/permission.ts'
import { decodeChangeKey } from './schema.ts'

const pairs = codecOf('mvccpb.KeyValue')
const text = new TextDecoder()
const bytes = new TextEncoder()

export function decodeChange(key: Uint8Array, value: Uint8Array): KvChange {
  const { main, sub, isDeletion } = decodeChangeKey(key)
  const pair = pairs.decode(value)
  const kv = {
    key: pair.key,
    value: pair.value,
    createRevision: toSafeInteger(pair.create_revision),
    modRevision: main,
    version: toSafeInteger(pair.version),
    lease: toBigInt(pair.lease),
  }
  return { kv, sub, isDeletion }
}

export function encodeChange(change: KvChange): Uint8Array {
  return encodePair(storedPair(change))
}

/** The size of the encoded change. */
export function changeBytes(change: KvChange): number {
  return pairBytes(storedPair(change))
}

/** etcd stores only the key in a tombstone. */
function storedPair({ kv, isDeletion }: KvChange): KeyValue {
  return isDeletion ? { ...DELETED, key: kv.key } : kv
}

const DELETED = {
  value: new Uint8Array(0),
  createRevision: 0,
  modRevision: 0,
  version: 0,
  lease: 0n,
}

/**
 * Decodes a lease. etcd does not store Coracle's renewal counter, so the caller must pass a unique
 * number as `renewal`.
 */
export function decodeLease(value: Uint8Array, renewal: number): Lease {
  const { ID, TTL, RemainingTTL } = codecOf('leasepb.Lease').decode(value)
  const ttl = Math.max(toSafeInteger(TTL), 1)
  const remainingTtl = Math.min(toSafeInteger(RemainingTTL) || ttl, ttl)
  return { id: toBigInt(ID), ttl, remainingTtl, renewal }
}

export function encodeLease({ id, ttl, remainingTtl }: Lease): Uint8Array {
  const RemainingTTL = remainingTtl === ttl ? 0 : remainingTtl
  return codecOf('leasepb.Lease').encode({ ID: fromBigInt(id), TTL: ttl, RemainingTTL })
}

export function decodeUser(value: Uint8Array): AuthUser {
  const { name, password, roles, options } = codecOf('authpb.User').decode(value)
  const noPassword = options?.no_password === true
  return { name: text.decode(name), passwordHash: text.decode(password), noPassword, roles }
}

export function encodeUser({ name, passwordHash, noPassword, roles }: AuthUser): Uint8Array {
  return codecOf('authpb.User').encode({
    name: bytes.encode(name),
    password: bytes.encode(passwordHash),
    roles,
    options: { no_password: noPassword },
  })
}

export function decodeRole(value: Uint8Array): AuthRole {
  const { name, keyPermission } = codecOf('authpb.Role').decode(value)
  const permissions = keyPermission.map((each) => {
    const permission = permissionFrom(withKey(each))
    if (permission === null) throw new RangeError(`unknown permission type ${each.permType}`)
    return permission
  })
  return { name: text.decode(name), permissions }
}

export function encodeRole({ name, permissions }: AuthRole): Uint8Array {
  const keyPermission = permissions.map(permissionTo)
  return codecOf('authpb.Role').encode({ name: bytes.encode(name), keyPermission })
}

export function encodeAlarm(alarm: Alarm): Uint8Array {
  return codecOf('etcdserverpb.AlarmMember').encode(alarmTo(alarm))
}

/**
 * Decodes an alarm into a one-element array. Returns an empty array if the alarm type is unknown.
 */
export function decodeAlarm(key: Uint8Array): readonly Alarm[] {
  const alarm = alarmFrom(codecOf('etcdserverpb.AlarmMember').decode(key))
  return alarm === null ? [] : [alarm]
}

/**
 * Replaces an empty start key with a zero byte. etcd 3.5 and earlier stored an empty key for
 * permissions granted with `--prefix ''`.
 */
function withKey(permission: wire.Permission): wire.Permission {
  return permission.key.length > 0 ? permission : { ...permission, key: Uint8Array.of(0) }
}
