/** `coracle user`. */
import { Option } from 'commander'
import { UsageError } from '../base/arguments/usage.ts'
import { promptPassword, readPasswordLine } from '../base/terminal/password.ts'
import type { ClientCommand, CommandGroup } from './client-command.ts'
import { toggle } from './flags.ts'
import { parseName } from './operands.ts'
import { print } from './output.ts'
import { respond } from './respond.ts'
import { printRole } from './role.ts'

interface Flags {
  readonly interactive?: boolean
  readonly newUserPassword?: string
  readonly noPassword?: boolean
}

/** A user name and the password to set. The password is empty with `--no-password`. */
interface Credentials {
  readonly name: string
  readonly newPassword: string
}

const INTERACTIVE = toggle(
  'interactive',
  'set to false to read the password from standard input without confirmation',
)

const add: ClientCommand<Flags, Credentials> = {
  operands: '<name[:password]>',
  description: 'Adds a user. Prompts for the password if omitted.',
  formats: ['json', 'fields'],
  options: [
    INTERACTIVE,
    new Option(
      '--new-user-password <password>',
      'password for the new user; allows a colon in the name',
    ),
    toggle('no-password', 'allow only client certificate authentication'),
  ],
  async prompt([operand = ''], flags) {
    if (flags.noPassword) return { name: parseName(operand), newPassword: '' }
    if (flags.newUserPassword)
      return { name: parseName(operand), newPassword: flags.newUserPassword }
    const [name = '', ...rest] = operand.split(':')
    parseName(name)
    const newPassword = rest.length > 0 ? rest.join(':') : await readNewPassword(name, flags)
    return { name, newPassword: checkPassword(newPassword) }
  },
  run(context) {
    const { name, newPassword: password, noPassword = false } = context.flags
    const request = { name, password, options: { no_password: noPassword } }
    return respond(context, 'etcdserverpb.Auth/UserAdd', request, `User ${name} created`)
  },
}

const passwd: ClientCommand<Flags, Credentials> = {
  operands: '<name>',
  description: "Changes a user's password.",
  formats: ['json', 'fields'],
  options: [INTERACTIVE],
  async prompt([operand], flags) {
    const name = parseName(operand)
    return { name, newPassword: await readNewPassword(name, flags) }
  },
  run(context) {
    const request = { name: context.flags.name, password: context.flags.newPassword }
    return respond(context, 'etcdserverpb.Auth/UserChangePassword', request, 'Password updated')
  },
}

const remove: ClientCommand = {
  operands: '<name>',
  description: 'Deletes a user.',
  formats: ['json', 'fields'],
  run(context) {
    const name = parseName(context.operands[0])
    return respond(context, 'etcdserverpb.Auth/UserDelete', { name }, `User ${name} deleted`)
  },
}

const get: ClientCommand<{ readonly detail?: boolean }> = {
  operands: '<name>',
  description: 'Prints the roles of a user.',
  formats: ['json'],
  options: [toggle('detail', 'print the permissions of each role')],
  async run(context) {
    const name = parseName(context.operands[0])
    if (!context.flags.detail)
      return respond(context, 'etcdserverpb.Auth/UserGet', { name }, ({ roles }) => ({
        simple: [`User: ${name}`, ['Roles:', ...roles].join(' ')],
      }))
    const { roles } = await context.etcd.users.get(name)
    await print([`User: ${name}`])
    for (const role of roles) {
      await print([''])
      await printRole(context, role)
    }
  },
}

const list: ClientCommand = {
  description: 'Prints the names of all users.',
  formats: ['json'],
  run: (context) =>
    respond(context, 'etcdserverpb.Auth/UserList', {}, ({ users }) => ({ simple: users })),
}

const grantRole: ClientCommand = {
  operands: '<user> <role>',
  description: 'Grants a role to a user.',
  formats: ['json', 'fields'],
  run(context) {
    const [user, role] = context.operands.map(parseName)
    const done = `Role ${role} is granted to user ${user}`
    return respond(context, 'etcdserverpb.Auth/UserGrantRole', { user, role }, done)
  },
}

const revokeRole: ClientCommand = {
  operands: '<user> <role>',
  description: 'Revokes a role from a user.',
  formats: ['json', 'fields'],
  run(context) {
    const [name, role] = context.operands.map(parseName)
    const done = `Role ${role} is revoked from user ${name}`
    return respond(context, 'etcdserverpb.Auth/UserRevokeRole', { name, role }, done)
  },
}

export const user: CommandGroup = {
  commands: {
    add,
    delete: remove,
    get,
    list,
    passwd,
    'grant-role': grantRole,
    'revoke-role': revokeRole,
  },
}

async function readNewPassword(name: string, { interactive = true }: Flags): Promise<string> {
  if (!interactive) {
    const password = (await readPasswordLine())?.trim() ?? ''
    // Reject whitespace, because etcdctl would silently truncate the password to its first word.
    if (/\s/.test(password))
      throw new UsageError('with --interactive=false, a password cannot contain spaces')
    return checkPassword(password)
  }
  const password = checkPassword(await promptPassword(`Password of ${name}: `))
  if ((await promptPassword(`Type password of ${name} again for confirmation: `)) !== password)
    throw new UsageError('given passwords are different')
  return password
}

/** Rejects an empty password, which usually comes from an unset shell variable. */
function checkPassword(password: string): string {
  if (password === '') throw new UsageError('empty password')
  return password
}
