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
  const next = query.data?.next
  const pages = (
    <>
      {offset > 0 && (
        <a class="button small" href={hrefOf('leases')}>
          First page
        </a>
      )}
      {next && (
        <a class="button small" href={hrefOf('leases', { offset: String(next) })}>
          Next page
        </a>
      )}
    </>
  )
  return (
    <Card title={query.data ? counted(query.data.total, 'lease') : 'Leases'} aside={pages}>
      <Loaded query={query} denied="Listing leases requires read permission for all leased keys.">
        {({ leases }) =>
          leases.length > 0 ? (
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

function OneLease({ id }: { id: Id }) {
  return (
    <Card title={`Lease ${id}`} aside={<a href={hrefOf('leases')}>All leases</a>}>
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
            <a class="mono" href={hrefOf('leases', { id })}>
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
