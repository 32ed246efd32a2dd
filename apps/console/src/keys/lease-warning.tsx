import type { Pair } from '../api.ts'
import { Notice } from '../parts/layout.tsx'

/** Warns that a value loses its original lease, because a write keeps the key's current lease. */
export function LeaseWarning({ original, current }: { original: Pair; current: Pair | null }) {
  const lease = current?.lease ?? null
  if (lease === original.lease) return null
  return (
    <Notice tone="warning">
      {original.lease && `The key is no longer attached to lease ${original.lease}. `}
      {lease
        ? `The value will expire with lease ${lease}.`
        : 'The value will be saved without a lease, and will never expire.'}
    </Notice>
  )
}
