/** Builds and writes the snapshot from which a new cluster starts. */
import { createHash } from 'node:crypto'
import type { KvContents } from '@coracle/kv-state-machine'
import { ROOT } from '@coracle/kv-state-machine/internal'
import type { Membership, Position, Storage } from '@coracle/raft-core'

/** The Raft term and index of the snapshot. Every member's log starts at the next index. */
const BEGINNING: Position = { term: 1, index: 1 }
/** Independent of `--bcrypt-cost`, which may differ between members. */
const BCRYPT_COST = 10
const SALT_BYTES = 16

export async function writeInitialState(
  storage: Storage,
  membership: Membership,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  await storage.writeSnapshot({ position: BEGINNING, membership, membershipIndex: 0 }, chunks)
  await storage.append({
    reset: BEGINNING,
    entries: [],
    hardState: { term: BEGINNING.term, votedFor: null, commitIndex: BEGINNING.index },
  })
}

/**
 * Hashes the root password. Each member builds the initial state by itself, and all must get the
 * same hash. The salt is therefore derived from `cluster`, a string that identifies the cluster.
 */
export async function hashRootPassword(password: string, cluster: string): Promise<string> {
  const { encodeBase64, hash } = await import('bcryptjs')
  const salt = encodeBase64(createHash('sha256').update(cluster).digest(), SALT_BYTES)
  return await hash(password, `$2b$${BCRYPT_COST}$${salt}`)
}

/** Enables authentication, and creates `root` or resets its password. Keeps the other users. */
export function withRoot(contents: KvContents, passwordHash: string): KvContents {
  const { revision, users, roles } = contents.auth
  const root = { name: ROOT, passwordHash, noPassword: false, roles: [ROOT] }
  const hasRole = roles.some(({ name }) => name === ROOT)
  const auth = {
    enabled: true,
    revision: revision + 1,
    users: [...users.filter(({ name }) => name !== ROOT), root],
    roles: hasRole ? roles : [...roles, { name: ROOT, permissions: [] }],
  }
  return { ...contents, auth }
}
