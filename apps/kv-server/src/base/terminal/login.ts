import { ClientError, type EtcdClient, type User } from '@coracle/etcd-client'
import { authFailed } from '@coracle/etcd-protocol/errors'
import { promptPassword } from './password.ts'

/** As in etcdctl, `--user=NAME:` does not log in, so that the certificate identifies the user. */
export function selectLogin(
  user: User | undefined,
  certFile: string | undefined,
): User | undefined {
  return certFile && user?.password === '' ? undefined : user
}

/**
 * Prompts for a user's password. If authentication fails, falls back to the password without
 * surrounding whitespace. The fallback is needed because `user add --interactive=false` trims
 * passwords, as etcdctl does.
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
