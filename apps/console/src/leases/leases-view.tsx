import type { Id, Lease } from '../api.ts'
import { counted, exactDuration, number } from '../data/format.ts'
import { useQuery } from '../data/query.ts'
import { hrefOf, route } from '../data/route.ts'
import { Card, Heading, Meter, Table } from '../parts/layout.tsx'
import { Empty, Loaded } from '../parts/states.tsx'

const POLLED = { everyMs: 3_000 }

export function LeasesView() {
  const { id, offset } = route.value
  return (
    <>
      <Heading title="Leases" about="Active leases and their attached keys" />
      {id ? <OneLease id={id} /> : <AllLeases offset={Number(offset) || 0} />}
    </>
  )
}

function AllLeases({ offset }: { offset: number }) {
  const query = useQuery('leases', { offset }, POLLED)
  const { previous = null, next = null } = query.data ?? {}
  const pages = (
    <>
      <PageLink offset={previous ? 0 : null} label="First page" />
      <PageLink offset={previous} label="Previous page" />
      <PageLink offset={next} label="Next page" />
    </>
  )
  return (
    <Card title={query.data ? counted(query.data.total, 'lease') : 'Leases'} aside={pages}>
      <Loaded query={query} denied="Listing leases requires read permission for all leased keys.">
        {({ leases, total }) =>
          total > 0 ? (
            <LeaseTable leases={leases} />
          ) : (
            <Empty icon="leases" title="No leases">
              <p>
                Create a lease with <code>coracle lease grant 60</code>.
              </p>
            </Empty>
          )
        }
      </Loaded>
    </Card>
  )
}

function PageLink({ offset, label }: { offset: number | null; label: string }) {
  if (offset === null) return null
  return (
    <a class="button small" href={hrefOf('leases', { offset: String(offset) })}>
      {label}
    </a>
  )
}

function OneLease({ id }: { id: Id }) {
  const list = hrefOf('leases', { offset: route.value.offset })
  return (
    <Card title={`Lease ${id}`} aside={<a href={list}>All leases</a>}>
      <Loaded query={useQuery('lease', { id }, POLLED)}>
        {(lease) =>
          lease ? (
            <LeaseTable leases={[lease]} />
          ) : (
            <Empty icon="leases" title="This lease does not exist">
              It has expired or was revoked, and its keys are deleted.
            </Empty>
          )
        }
      </Loaded>
    </Card>
  )
}

function LeaseTable({ leases }: { leases: readonly Lease[] }) {
  return (
    <Table texts={['Keys', 'Lease']} numbers={['Time to live']}>
      {leases.map(({ id, keys, count, ttlSeconds, grantedSeconds }) => (
        <tr key={id}>
          <td class="grows">
            <ul>
              {keys.map((key) => (
                <li>
                  <a class="key" href={hrefOf('keys', { key })}>
                    {key}
                  </a>
                </li>
              ))}
            </ul>
            <span class="muted">
              {count === 0 && 'none'}
              {count > keys.length && `and ${number(count - keys.length)} more`}
            </span>
          </td>
          <td>
            <a class="mono" href={hrefOf('leases', { id, offset: route.value.offset })}>
              {id}
            </a>
          </td>
          <td class="number">
            {exactDuration(ttlSeconds)}{' '}
            <span class="muted">of {exactDuration(grantedSeconds)}</span>
            <Meter share={ttlSeconds / grantedSeconds} />
          </td>
        </tr>
      ))}
    </Table>
  )
}
