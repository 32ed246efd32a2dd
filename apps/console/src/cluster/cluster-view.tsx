import { useContext } from 'preact/hooks'
import type { Alarm, Cluster } from '../api.ts'
import { ago, bytes, counted, number } from '../data/format.ts'
import type { Query } from '../data/keep-current.ts'
import { useQuery } from '../data/query.ts'
import { hrefOf } from '../data/route.ts'
import { RatesChart } from '../parts/chart.tsx'
import { findPendingChange, openDialog, WriteButton } from '../parts/dialog.tsx'
import { Icon } from '../parts/icon.tsx'
import { Card, Fact, Heading, Notice, Table } from '../parts/layout.tsx'
import { Loaded } from '../parts/states.tsx'
import { MayWrite, WriteScope } from '../parts/write-scope.tsx'
import { BackupDialog, DisarmDialog } from './dialogs.tsx'
import { Members } from './members.tsx'
import { leaderOf, nameOf } from './roles.ts'

const SHOWN_ELECTIONS = 5

export function ClusterView({ cluster: query }: { cluster: Query<Cluster> }) {
  return (
    <>
      <Heading
        title="Cluster"
        about={query.data ? `ID ${query.data.id}` : 'Members and their health'}
      >
        <WriteScope>
          <BackupButton />
        </WriteScope>
      </Heading>
      <Loaded query={query} denied="Viewing the cluster status requires the root role.">
        {(cluster) => (
          <>
            {!query.error && <Findings cluster={cluster} />}
            <Summary cluster={cluster} />
            <WriteScope>
              {cluster.alarms.length > 0 && <Alarms cluster={cluster} />}
              <Members cluster={cluster} />
            </WriteScope>
            {cluster.elections ? (
              <div class="columns wide-first">
                <Requests />
                <Elections cluster={cluster} />
              </div>
            ) : (
              <Notice>
                etcd’s API does not report disk latency, leader changes or request rates.
              </Notice>
            )}
          </>
        )}
      </Loaded>
    </>
  )
}

function BackupButton() {
  const obstacle = useContext(MayWrite) ? findPendingChange() : 'A backup requires the root role'
  return (
    <button
      disabled={obstacle !== undefined}
      title={obstacle}
      onClick={() => (openDialog.value = <BackupDialog />)}
    >
      <Icon name="download" />
      Backup
    </button>
  )
}

function Findings({ cluster }: { cluster: Cluster }) {
  return (
    <>
      {cluster.findings.map(({ severity, text, advice }) => (
        <Notice tone={severity}>
          <strong>{text}</strong>
          <p>{advice.split('`').map((part, at) => (at % 2 === 1 ? <code>{part}</code> : part))}</p>
        </Notice>
      ))}
    </>
  )
}

function Summary({ cluster }: { cluster: Cluster }) {
  const { members, backup } = cluster
  const statuses = members.flatMap(({ status }) => status ?? [])
  const [status] = statuses.toSorted((a, b) => b.appliedIndex - a.appliedIndex)
  const quorum = Math.floor(members.filter(({ isLearner }) => !isLearner).length / 2) + 1
  if (status === undefined) return null
  return (
    <dl class="figures">
      <Fact label="Members up" note={`quorum of ${quorum}`}>
        {statuses.length} of {members.length}
      </Fact>
      <Fact label="Leader" note={`term ${number(status.term)}`}>
        {leaderOf(cluster)?.name ?? 'None'}
      </Fact>
      <Fact label="Revision" note={`${counted(status.appliedIndex, 'entry', 'entries')} applied`}>
        {number(status.revision)}
      </Fact>
      <Fact label="Database" note={`${bytes(status.sizeInUseBytes)} in use`}>
        {bytes(status.sizeBytes)}
      </Fact>
      {backup && (
        <Fact
          label="Last backup"
          note={`revision ${number(backup.revision)}${backup.to === null ? '' : ` in ${backup.to}`}`}
        >
          {backup.revision === 0 ? 'None' : backup.ageMs === 0 ? 'Up to date' : ago(backup.ageMs)}
        </Fact>
      )}
    </dl>
  )
}

function Alarms({ cluster }: { cluster: Cluster }) {
  const sourceOf = ({ isFreeze, memberId }: Alarm): string =>
    isFreeze ? 'coracle migrate' : nameOf(cluster, memberId)
  return (
    <Card title="Alarms">
      <Table texts={['Alarm', 'Raised by']} numbers={['Action']}>
        {cluster.alarms.map((alarm) => (
          <tr>
            <td>
              <span class="badge critical">{alarm.type}</span>
            </td>
            <td>{sourceOf(alarm)}</td>
            <td class="number">
              <WriteButton
                kind="small"
                dialog={<DisarmDialog alarm={alarm} name={sourceOf(alarm)} />}
              >
                Disarm
              </WriteButton>
            </td>
          </tr>
        ))}
      </Table>
    </Card>
  )
}

function Requests() {
  return (
    <Card title="Requests per second" aside={<a href={hrefOf('activity')}>View by client</a>}>
      <Loaded
        query={useQuery('activity', {}, { everyMs: 5_000, isCheap: true })}
        denied="Viewing statistics requires the root role."
      >
        {(activity) => <RatesChart activity={activity} />}
      </Loaded>
    </Card>
  )
}

function Elections({ cluster }: { cluster: Cluster }) {
  return (
    <Card title="Leader changes">
      <Table texts={['Leader']} numbers={['Term', 'First seen']}>
        {cluster.elections?.slice(0, SHOWN_ELECTIONS).map(({ leaderId, term, ageMs }) => (
          <tr>
            <td>{nameOf(cluster, leaderId)}</td>
            <td class="number">{number(term)}</td>
            <td class="number muted">{ago(ageMs)}</td>
          </tr>
        ))}
      </Table>
    </Card>
  )
}
