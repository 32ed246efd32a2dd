import { ClientError, type EtcdClient, type User } from '@coracle/etcd-client'
import { authFailed } from '@coracle/etcd-protocol/errors'
import { askPassword } from './password.ts'

/**
 * Prompts for a user's password. `--interactive=false` trims a new password, as etcdctl does, but the other
 * ways to set one do not. So if the line has surrounding whitespace, only the cluster knows which form is right.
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
