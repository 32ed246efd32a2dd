import { useState } from 'preact/hooks'
import type { Activity, Key, Load } from '../api.ts'
import { ago, bytes, duration, number } from '../data/format.ts'
import { useQuery } from '../data/query.ts'
import { hrefOf } from '../data/route.ts'
import { Chart, RatesChart } from '../parts/chart.tsx'
import { Card, Choice, Heading, Meter, Notice, Table } from '../parts/layout.tsx'
import { Empty, Loaded } from '../parts/states.tsx'

const SPANS_MS = { '10 min': 600_000, '1 hour': 3_600_000 }
const WINDOW = 'last 5 minutes'

export function ActivityView() {
  const [span, setSpan] = useState<keyof typeof SPANS_MS>('1 hour')
  const query = useQuery('activity', {}, { everyMs: 5_000, isCheap: true })
  const unsupported = (
    <Empty icon="activity" title="This cluster does not collect statistics">
      <p>
        Statistics are unavailable on etcd, and on Coracle with <code>--enable-console=false</code>.
      </p>
    </Empty>
  )
  return (
    <>
      <Heading title="Activity" about="Requests by client and prefix, across all members">
        {query.data && (
          <Choice
            label="Time span"
            options={['10 min', '1 hour']}
            value={span}
            onChange={setSpan}
          />
        )}
      </Heading>
      <Loaded
        query={query}
        unsupported={unsupported}
        denied="Statistics require the root role, because they show the keys and clients of all users."
      >
        {(activity) => (
          <>
            {activity.missing.length > 0 && (
              <Notice tone="warning">
                No statistics were received from {activity.missing.join(', ')}, so the totals are
                incomplete.
              </Notice>
            )}
            <Card title="Requests per second">
              <RatesChart activity={activity} spanMs={SPANS_MS[span]} />
            </Card>
            <div class="columns">
              <Latency
                title="Read latency"
                kind="read"
                activity={activity}
                spanMs={SPANS_MS[span]}
              />
              <Latency
                title="Write latency"
                kind="write"
                activity={activity}
                spanMs={SPANS_MS[span]}
              />
            </div>
            <Card title="Busiest prefixes" aside={WINDOW}>
              <Loads by="Prefix" loads={activity.prefixes} />
            </Card>
            <Card title="Busiest clients" aside={WINDOW}>
              <Loads by="Client" loads={activity.clients} />
            </Card>
            <Card title="Slowest requests" aside={WINDOW}>
              <SlowRequests {...activity} />
            </Card>
            <Card title="Lagging watchers" aside="now">
              <LaggingWatchers {...activity} />
            </Card>
          </>
        )}
      </Loaded>
    </>
  )
}

function Latency({
  title,
  kind,
  ...props
}: {
  title: string
  kind: 'read' | 'write'
  activity: Activity
  spanMs: number
}) {
  const lines = [
    { name: `${kind}Median`, label: 'Median', color: kind === 'read' ? 'series-1' : 'series-2' },
    { name: `${kind}P99`, label: 'p99', color: 'series-3' },
  ] as const
  return (
    <Card title={title} aside="slowest member">
      <Chart {...props} lines={lines} format={duration} />
    </Card>
  )
}

function Loads({ by, loads }: { by: 'Prefix' | 'Client'; loads: readonly Load[] }) {
  if (loads.length === 0) return <Empty icon="activity" title="No requests" />
  const rate = (value: number, format = number): string => (value > 0 ? format(value) : '–')
  const most = Math.max(...loads.map(({ reads, writes }) => reads + writes))
  return (
    <Table
      texts={[by, by === 'Prefix' ? 'Top client' : 'Top prefix']}
      numbers={['Reads/s', 'Writes/s', 'Written/s']}
    >
      {loads.map(({ prefix, client, reads, writes, writtenBytes }) => {
        const names = [<PrefixLink prefix={prefix} />, client || 'other clients']
        const [name, mostly] = by === 'Prefix' ? names : names.reverse()
        return (
          <tr>
            <td class="grows">
              {name}
              <Meter share={(reads + writes) / most} />
            </td>
            <td class="beside">{mostly}</td>
            <td class="number">{rate(reads)}</td>
            <td class="number">{rate(writes)}</td>
            <td class="number">{rate(writtenBytes, bytes)}</td>
          </tr>
        )
      })}
    </Table>
  )
}

function SlowRequests({ slowRequests }: Activity) {
  if (slowRequests.length === 0) return <Empty icon="activity" title="No requests" />
  return (
    <Table texts={['Request', 'Client']} numbers={['Member', 'When', 'Duration']}>
      {slowRequests.map(({ method, key, client, member, ms, ageMs }) => (
        <tr>
          <td class="grows">
            <span class="badge">{method}</span> <PrefixLink prefix={key} />
          </td>
          <td class="beside">{client}</td>
          <td class="number">{member}</td>
          <td class="number">{ago(ageMs)}</td>
          <td class="number">{duration(ms)}</td>
        </tr>
      ))}
    </Table>
  )
}

function LaggingWatchers({ laggingWatchers }: Activity) {
  if (laggingWatchers.length === 0) return <Empty icon="ok" title="No lagging watchers" />
  return (
    <Table texts={['Watch', 'Client']} numbers={['Member', 'Revisions behind']}>
      {laggingWatchers.map(({ key, client, member, revisions }) => (
        <tr>
          <td class="grows">
            <PrefixLink prefix={key} />
          </td>
          <td class="beside">{client}</td>
          <td class="number">{member}</td>
          <td class="number">{number(revisions)}</td>
        </tr>
      ))}
    </Table>
  )
}

function PrefixLink({ prefix }: { prefix: Key }) {
  return (
    <a class="key" href={hrefOf('keys', { search: prefix })}>
      {prefix || 'other keys'}
    </a>
  )
}
