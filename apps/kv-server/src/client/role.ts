/** `coracle role`. */
import type { Bytes } from '@coracle/etcd-client'
import { type Interval, intervalOf } from '@coracle/etcd-client/internal'
import { type Permission, Permission_Type } from '@coracle/etcd-protocol/wire'
import { UsageError } from '../base/arguments/usage.ts'
import { goQuoted } from '../base/text/escapes.ts'
import type { ClientCommand, CommandGroup, Context } from './client-command.ts'
import { toggle } from './flags.ts'
import { fieldLines, joinBytes } from './formats.ts'
import { parseKeys, parseName, type RangeFlags } from './operands.ts'
import { respond } from './respond.ts'

const { READ, WRITE, READWRITE } = Permission_Type
const TYPES = new Map(Object.entries({ READ, WRITE, READWRITE }))

const RANGE_OPTIONS = [
  toggle('prefix', 'apply to all keys with this prefix'),
  toggle('from-key', 'apply to all keys greater than or equal to the key'),
]

const add: ClientCommand = {
  operands: '<name>',
  description: 'Adds a role without permissions.',
  formats: ['json', 'fields'],
  run(context) {
    const name = parseName(context.operands[0])
    return respond(context, 'etcdserverpb.Auth/RoleAdd', { name }, `Role ${name} created`)
  },
}

const remove: ClientCommand = {
  operands: '<name>',
  description: 'Deletes a role and revokes it from all users.',
  formats: ['json', 'fields'],
  run(context) {
    const role = parseName(context.operands[0])
    return respond(context, 'etcdserverpb.Auth/RoleDelete', { role }, `Role ${role} deleted`)
  },
}

const get: ClientCommand = {
  operands: '<name>',
  description: 'Prints the permissions of a role.',
  formats: ['json', 'fields'],
  run: (context) => printRole(context, parseName(context.operands[0])),
}

const list: ClientCommand = {
  description: 'Prints the names of all roles.',
  formats: ['json', 'fields'],
  run: (context) =>
    respond(context, 'etcdserverpb.Auth/RoleList', {}, ({ roles }) => ({
      simple: roles,
      fields: [['"Roles" :', ...roles.map(goQuoted)].join(' ')],
    })),
}

const grantPermission: ClientCommand<RangeFlags> = {
  operands: '<name> <read|write|readwrite> <key> [range_end]',
  description: 'Grants a role access to a key or the range [key, range_end).',
  formats: ['json', 'fields'],
  options: RANGE_OPTIONS,
  run(context) {
    const [name, type = '', ...keys] = context.operands
    const permType = TYPES.get(type.toUpperCase())
    if (permType === undefined)
      throw new UsageError(`the permission must be read, write or readwrite, not "${type}"`)
    const perm = { ...intervalOf(parseKeys(keys, context.flags)), permType }
    const request = { name: parseName(name), perm }
    const done = `Role ${name} updated`
    return respond(context, 'etcdserverpb.Auth/RoleGrantPermission', request, done)
  },
}

const revokePermission: ClientCommand<RangeFlags> = {
  operands: '<name> <key> [range_end]',
  description: 'Revokes a permission from a role. The key range must match the grant.',
  formats: ['json', 'fields'],
  options: RANGE_OPTIONS,
  run(context) {
    const [role, ...keys] = context.operands
    const interval = intervalOf(parseKeys(keys, context.flags))
    const request = { role: parseName(role), ...interval }
    const what = joinBytes([
      interval.range_end.length === 0 ? 'key ' : 'range ',
      formatInterval({ ...interval, key: Buffer.from(keys[0] ?? '') }),
    ])
    return respond(context, 'etcdserverpb.Auth/RoleRevokePermission', request, () => ({
      simple: [joinBytes(['Permission of ', what, ` is revoked from role ${role}`])],
    }))
  },
}

export const role: CommandGroup = {
  commands: {
    add,
    delete: remove,
    get,
    list,
    'grant-permission': grantPermission,
    'revoke-permission': revokePermission,
  },
}

export function printRole(context: Context<object>, name: string): Promise<void> {
  return respond(context, 'etcdserverpb.Auth/RoleGet', { role: name }, ({ perm }) => ({
    simple: formatRole(name, perm),
    fields: perm.flatMap(permissionFields),
  }))
}

/** The root role's implicit permission. */
const EVERYTHING = { permType: READWRITE, key: new Uint8Array(), range_end: Uint8Array.of(0) }

function formatRole(name: string, granted: readonly Permission[]): readonly Bytes[] {
  const permissions = name === 'root' && granted.length === 0 ? [EVERYTHING] : granted
  const allowing = (type: number): readonly Bytes[] =>
    permissions
      .filter(({ permType }) => permType === type || permType === READWRITE)
      .map((each) => joinBytes(['\t', formatInterval(each), formatPrefix(each)]))
  return [`Role ${name}`, 'KV Read:', ...allowing(READ), 'KV Write:', ...allowing(WRITE)]
}

function formatInterval({ key, range_end: end }: Interval): Bytes {
  if (end.length === 0) return key
  const isOpenEnded = end.length === 1 && end[0] === 0
  return isOpenEnded
    ? joinBytes(['[', key, ', <open ended>'])
    : joinBytes(['[', key, ', ', end, ')'])
}

/** Returns the ` (prefix KEY)` label for a prefix range, or an empty string for other ranges. */
function formatPrefix({ key, range_end: end }: Interval): Bytes {
  const isPrefix = Buffer.compare(intervalOf({ prefix: key }).range_end, end) === 0
  return isPrefix && key.length > 0 ? joinBytes([' (prefix ', key, ')']) : ''
}

function permissionFields({ permType, key, range_end: end }: Permission): readonly string[] {
  const [type] = [...TYPES].find(([, number]) => number === permType) ?? [permType]
  // etcdctl prints two spaces before the type.
  return fieldLines({ PermType: ` ${type}`, Key: goQuoted(key), RangeEnd: goQuoted(end) })
}
