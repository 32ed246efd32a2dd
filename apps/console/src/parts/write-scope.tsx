import { createContext } from 'preact'
import type { Key } from '../api.ts'
import { useQuery } from '../data/query.ts'
import { login } from '../data/session.ts'
import type { Parent } from './layout.tsx'

/** False only if the user is known to lack permission. The cluster still checks every write. */
export const MayWrite = createContext(true)

/** Declares what the enclosed buttons write: a key, a prefix or, by default, the cluster's state. */
export function WriteScope({ name, prefix, children }: Parent & { name?: Key; prefix?: Key }) {
  const user = login.value?.user ?? null
  const { data = true } = useQuery('mayWrite', { user, key: name, prefix }, { everyMs: 30_000 })
  return <MayWrite.Provider value={data}>{children}</MayWrite.Provider>
}
