import type * as wire from '@coracle/etcd-protocol/wire'
import type { Permission, PermissionType } from '@coracle/kv-state-machine'

const TYPES: readonly PermissionType[] = ['read', 'write', 'readwrite']

/** Returns null for an unknown permission type. */
export function permissionFrom({ permType, key, range_end }: wire.Permission): Permission | null {
  const type = TYPES[permType]
  return type === undefined ? null : { type, key, rangeEnd: range_end }
}

export function permissionTo({ type, key, rangeEnd }: Permission): wire.Permission {
  return { permType: TYPES.indexOf(type), key, range_end: rangeEnd }
}
