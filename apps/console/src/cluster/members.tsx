import type { Cluster, Member, MemberStatus } from '../api.ts'
import { bytes, counted, duration } from '../data/format.ts'
import { WriteButton } from '../parts/dialog.tsx'
import { Card, Fact, Meter } from '../parts/layout.tsx'
import { MoveLeaderDialog } from './dialogs.tsx'
import { leaderOf, nameOf, roleOf } from './roles.ts'
import { Topology } from './topology.tsx'

export function Members({ cluster }: { cluster: Cluster }) {
  return (
    <Card title="Members">
      <div class="members">
        <Topology cluster={cluster} />
        <ul>
          {cluster.members.map((member) => (
            <MemberRow key={member.id} cluster={cluster} member={member} />
          ))}
        </ul>
      </div>
    </Card>
  )
}

function MemberRow({ cluster, member }: { cluster: Cluster; member: Member }) {
  const { role, tone } = roleOf(cluster, member)
  const priority = member.status?.leaderPriority
  return (
    <li>
      <div class="row spread">
        <div class="row">
          <h3>{nameOf(cluster, member.id)}</h3>
          <span class={`badge ${tone}`}>{role}</span>
          {priority !== undefined && <span title="Leader priority">Priority {priority}</span>}
          <span class="muted">{[...member.clientUrls, member.id].join(' · ')}</span>
        </div>
        {role === 'Follower' && (
          <WriteButton kind="small" dialog={<MoveLeaderDialog member={member} />}>
            Make leader
          </WriteButton>
        )}
      </div>
      {member.status && (
        <MemberMetrics
          status={member.status}
          leaderIndex={leaderOf(cluster)?.status?.appliedIndex}
        />
      )}
    </li>
  )
}

function MemberMetrics({
  status,
  leaderIndex,
}: {
  status: MemberStatus
  leaderIndex: number | undefined
}) {
  const { appliedIndex, fsyncMs, quotaUsedBytes, quotaBytes, version } = status
  const share = quotaUsedBytes / quotaBytes
  return (
    <dl class="facts">
      <Fact label="Lag">
        {leaderIndex && appliedIndex
          ? counted(Math.max(leaderIndex - appliedIndex, 0), 'entry', 'entries')
          : '–'}
      </Fact>
      {fsyncMs !== undefined && (
        <Fact label="Disk sync, p99">{fsyncMs > 0 ? `≤ ${duration(fsyncMs)}` : 'idle'}</Fact>
      )}
      <Fact label="Version">{version}</Fact>
      <Fact label="Size">
        {appliedIndex > 0 ? bytes(quotaUsedBytes) : '–'}
        {quotaBytes > 0 && (
          <>
            {' '}
            of {bytes(quotaBytes)}
            <Meter share={share} tone={share < 0.8 ? 'accent' : 'warning'} />
          </>
        )}
      </Fact>
    </dl>
  )
}
