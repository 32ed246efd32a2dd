import { ClientError, type EtcdClient, type User } from '@coracle/etcd-client'
import { authFailed } from '@coracle/etcd-protocol/errors'
import { askPassword } from './password.ts'

/**
 * Prompts for a user's password. As in etcdctl, a password is trimmed only if it was set with
 * `--interactive=false`. Input with surrounding whitespace is therefore tried verbatim first, and
 * trimmed if the cluster rejects it.
 */
export async function askLogin(name: string, connect: () => EtcdClient): Promise<User> {
  const password = await askPassword('Password: ')
  if (password === password.trim()) return { name, password }
  await using etcd = connect()
  // The command's own login reports any other failure.
  const isRejected = await etcd.raw.call('etcdserverpb.Auth/Authenticate', { name, password }).then(
    () => false,
    (error: unknown) => error instanceof ClientError && error.message === authFailed.message,
  )
  return { name, password: isRejected ? password.trim() : password }
}
