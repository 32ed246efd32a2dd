import { ClientError, type EtcdClient, type User } from '@coracle/etcd-client'
import { authFailed } from '@coracle/etcd-protocol/errors'
import { askPassword } from './password.ts'

/**
 * Prompts for a user's password. If the input has surrounding whitespace, it is tried verbatim
 * first, and then trimmed if the cluster rejects it. Either form may be correct because, as in
 * etcdctl, only passwords set with `--interactive=false` are stored trimmed.
 */
export async function askLogin(name: string, connect: () => EtcdClient): Promise<User> {
  const password = await askPassword('Password: ')
  if (password === password.trim()) return { name, password }
  await using etcd = connect()
  // Ignore errors other than a wrong password. They are reported later, when the command logs in.
  const isRejected = await etcd.raw.call('etcdserverpb.Auth/Authenticate', { name, password }).then(
    () => false,
    (error: unknown) => error instanceof ClientError && error.message === authFailed.message,
  )
  return { name, password: isRejected ? password.trim() : password }
}
