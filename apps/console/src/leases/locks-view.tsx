import type { Lock } from '../api.ts'
import { number } from '../data/format.ts'
import { useQuery } from '../data/query.ts'
import { hrefOf } from '../data/route.ts'
import { Card, Heading, Notice, Table } from '../parts/layout.tsx'
import { Empty, Loaded } from '../parts/states.tsx'

export function LocksView() {
  return (
    <>
      <Heading title="Locks" about="Lock holders, election leaders and waiting clients" />
      <Loaded
        query={useQuery('locks', {}, { everyMs: 5_000 })}
        denied="Listing locks requires read permission for all leased keys."
      >
        {({ locks, isComplete }) => (
          <>
            {!isComplete && (
              <Notice>
                There are too many leases or locks to scan, so some locks may be missing.
              </Notice>
            )}
            {locks.length === 0 && (
              <Empty icon="locks" title="No lock is held">
                <p>
                  Acquire a lock with <code>coracle lock my-lock</code>.
                </p>
              </Empty>
            )}
            {locks.map((lock) => (
              <Queue key={lock.name} {...lock} />
            ))}
          </>
        )}
      </Loaded>
    </>
  )
}

function Queue({ name, count, queue }: Lock) {
  return (
    <Card
      title={<span class="key">{name}</span>}
      aside={count > 1 ? `${number(count - 1)} waiting` : 'no waiters'}
    >
      <Table texts={['Position and value']} numbers={['Lease', 'Queued at revision']}>
        {queue.map(({ key, lease, revision, value }, at) => (
          <tr key={key}>
            <td class="grows">
              {at === 0 ? <span class="badge ok">Holder</span> : <span class="badge">#{at}</span>}{' '}
              <a class="key" href={hrefOf('keys', { key })}>
                {value || key}
              </a>
            </td>
            <td class="number">
              <a class="mono" href={hrefOf('leases', { id: lease })}>
                {lease}
              </a>
            </td>
            <td class="number">{revision}</td>
          </tr>
        ))}
      </Table>
    </Card>
  )
}
