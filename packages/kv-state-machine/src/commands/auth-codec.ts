import type { Reader, Writer } from '@coracle/raft-core/internal'
import { requireOneOf } from './arguments.ts'
import { pick } from './codes.ts'
import type { KeyInterval } from './types.ts'
import type { AuthRequest, AuthRole, AuthUser, Permission, PermissionType } from './auth-types.ts'

const REQUESTS = [
  'enable',
  'disable',
  'authenticate',
  'user-add',
  'user-delete',
  'user-change-password',
  'user-grant-role',
  'user-revoke-role',
  'role-add',
  'role-delete',
  'role-grant-permission',
  'role-revoke-permission',
  'keep-tokens',
] as const
const TYPES: readonly PermissionType[] = ['read', 'write', 'readwrite']

/**
 * The minimum encoded size of each list item. The decoder uses these sizes to reject item counts
 * that are too large for the input.
 */
const MIN_PERMISSION_BYTES = 9
const MIN_NAME_BYTES = 4
const MIN_TOKEN_BYTES = 16

export function writeAuthRequest(writer: Writer, request: AuthRequest): void {
  writer.u8(requireOneOf('request.type', request.type, REQUESTS))
  switch (request.type) {
    case 'enable':
    case 'disable':
      return
    case 'authenticate':
      writer.string(request.user)
      writer.u64(request.revision)
      return writer.string(request.secret)
    case 'user-add':
      writer.string(request.user)
      writer.string(request.passwordHash)
      return writer.boolean(request.noPassword)
    case 'user-delete':
      return writer.string(request.user)
    case 'user-change-password':
      writer.string(request.user)
      return writer.string(request.passwordHash)
    case 'user-grant-role':
    case 'user-revoke-role':
      writer.string(request.user)
      return writer.string(request.role)
    case 'role-add':
    case 'role-delete':
      return writer.string(request.role)
    case 'role-grant-permission':
      writer.string(request.role)
      return writePermission(writer, request.permission)
    case 'role-revoke-permission':
      writer.string(request.role)
      return writeInterval(writer, request.interval)
    case 'keep-tokens':
      writer.u64(request.revision)
      writer.u64(request.now)
      writer.u32(request.tokens.length)
      for (const { digest, user, until } of request.tokens) {
        writer.string(digest)
        writer.string(user)
        writer.u64(until)
      }
  }
}

export function readAuthRequest(reader: Reader): AuthRequest {
  const type = pick(REQUESTS, reader.u8())
  switch (type) {
    case 'enable':
    case 'disable':
      return { type }
    case 'authenticate':
      return { type, user: reader.string(), revision: reader.u64(), secret: reader.string() }
    case 'user-add': {
      const user = reader.string()
      const passwordHash = reader.string()
      return { type, user, passwordHash, noPassword: reader.boolean() }
    }
    case 'user-delete':
      return { type, user: reader.string() }
    case 'user-change-password':
      return { type, user: reader.string(), passwordHash: reader.string() }
    case 'user-grant-role':
    case 'user-revoke-role':
      return { type, user: reader.string(), role: reader.string() }
    case 'role-add':
    case 'role-delete':
      return { type, role: reader.string() }
    case 'role-grant-permission':
      return { type, role: reader.string(), permission: readPermission(reader) }
    case 'role-revoke-permission':
      return { type, role: reader.string(), interval: readInterval(reader) }
    case 'keep-tokens': {
      const revision = reader.u64()
      const now = reader.u64()
      const tokens = Array.from({ length: reader.count(MIN_TOKEN_BYTES) }, () => ({
        digest: reader.string(),
        user: reader.string(),
        until: reader.u64(),
      }))
      return { type, revision, now, tokens }
    }
  }
}

export function writeUser(writer: Writer, user: AuthUser): void {
  writer.string(user.name)
  writer.string(user.passwordHash)
  writer.boolean(user.noPassword)
  writer.u32(user.roles.length)
  for (const role of user.roles) writer.string(role)
}

export function readUser(reader: Reader): AuthUser {
  const name = reader.string()
  const passwordHash = reader.string()
  const noPassword = reader.boolean()
  const roles = Array.from({ length: reader.count(MIN_NAME_BYTES) }, () => reader.string())
  return { name, passwordHash, noPassword, roles }
}

export function writeRole(writer: Writer, role: AuthRole): void {
  writer.string(role.name)
  writer.u32(role.permissions.length)
  for (const permission of role.permissions) writePermission(writer, permission)
}

export function readRole(reader: Reader): AuthRole {
  const name = reader.string()
  const length = reader.count(MIN_PERMISSION_BYTES)
  return { name, permissions: Array.from({ length }, () => readPermission(reader)) }
}

function writePermission(writer: Writer, permission: Permission): void {
  writer.u8(requireOneOf('permission.type', permission.type, TYPES))
  writeInterval(writer, permission)
}

function readPermission(reader: Reader): Permission {
  return { type: pick(TYPES, reader.u8()), ...readInterval(reader) }
}

function writeInterval(writer: Writer, interval: KeyInterval): void {
  writer.bytes(interval.key)
  writer.bytes(interval.rangeEnd)
}

/**
 * Reads a key range. The keys are copied, because a view into the input would keep the entire log
 * entry in memory.
 */
function readInterval(reader: Reader): KeyInterval {
  return { key: reader.bytes().slice(), rangeEnd: reader.bytes().slice() }
}
