import { ClientError, type EtcdClient, type User } from '@coracle/etcd-client'
import { authFailed } from '@coracle/etcd-protocol/errors'
import { promptPassword } from './password.ts'

/**
 * Prompts for a user's password. If the password has leading or trailing whitespace and the cluster
 * rejects it, returns the trimmed password instead. The stored password may have been trimmed,
 * because `user add --interactive=false` trims its input, as etcdctl does.
 */
export async function promptLogin(name: string, connect: () => EtcdClient): Promise<User> {
  const password = await promptPassword('Password: ')
  if (password === password.trim()) return { name, password }
  await using etcd = connect()
  // Ignore errors other than a wrong password. They are reported later, when the command logs in.
  const isRejected = await etcd.raw.call('etcdserverpb.Auth/Authenticate', { name, password }).then(
    () => false,
    (error: unknown) => error instanceof ClientError && error.message === authFailed.message,
  )
  return { name, password: isRejected ? password.trim() : password }
}
