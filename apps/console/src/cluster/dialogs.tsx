import type { Alarm, Member } from '../api.ts'
import { request } from '../data/request.ts'
import { Dialog } from '../parts/dialog.tsx'

export function MoveLeaderDialog({ member: { id, name } }: { member: Member }) {
  return (
    <Dialog
      title={`Make ${name} the leader?`}
      confirm="Transfer leadership"
      action={() => request('moveLeader', { id })}
      outcomes={{
        'not-applied': 'Leadership was not transferred.',
        unknown: 'The outcome is unknown. Check which member is the leader.',
      }}
    >
      <p>Leadership is transferred once {name} has caught up. Writes pause briefly.</p>
    </Dialog>
  )
}

export function DisarmDialog({ alarm, name }: { alarm: Alarm; name: string }) {
  return (
    <Dialog
      title={`Disarm the ${alarm.type} alarm raised by ${name}?`}
      confirm="Disarm"
      isDestructive={alarm.type === 'CORRUPT'}
      action={() => request('disarm', alarm)}
    >
      <p>The cluster accepts writes again once all alarms are cleared. {riskOf(alarm, name)}</p>
    </Dialog>
  )
}

function riskOf({ type, isFreeze }: Alarm, name: string): string {
  if (isFreeze)
    return 'If the migration has already switched over, both clusters then accept writes, and their data diverges.'
  return type === 'CORRUPT'
    ? `Unless ${name} was replaced, it may serve corrupted data.`
    : 'Unless space was freed, the alarm is raised again.'
}

export function BackupDialog() {
  const download = async (): Promise<void> => {
    const { url } = await request('backup', {})
    Object.assign(document.createElement('a'), { href: url, download: '' }).click()
  }
  return (
    <Dialog title="Download a backup" confirm="Download" action={download} outcomes={{}}>
      <p>
        The file contains all keys, values and users, unencrypted. It is an etcd snapshot, for{' '}
        <code>coracle snapshot restore</code> or <code>etcdutl</code>.
      </p>
    </Dialog>
  )
}
