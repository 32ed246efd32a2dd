import type { Key } from '../api.ts'
import { useQuery } from '../data/query.ts'
import { hrefOf } from '../data/route.ts'
import { Notice } from '../parts/layout.tsx'

/**
 * Warns that directly editing the keys of a `@coracle/tables` database does not update its indexes
 * and queues.
 */
export function DatabaseWarning({ name }: { name: Key }) {
  const { data: database } = useQuery('enclosingDatabase', { key: name.replace(/[^/]*$/, '') })
  if (!database) return null
  const link = (view: 'tables' | 'queues', title: string) => (
    <a
      href={hrefOf(view, { database })}
      onClick={({ currentTarget }) => currentTarget.closest('dialog')?.close()}
    >
      {title}
    </a>
  )
  return (
    <Notice tone="warning">
      <p>
        <strong>
          <span class="key">{database}</span> is managed by @coracle/tables.
        </strong>{' '}
        Editing keys directly bypasses indexes and queues, which can break lookups and unique
        constraints. Use {link('tables', 'Tables')} or {link('queues', 'Queues')} instead.
      </p>
    </Notice>
  )
}
