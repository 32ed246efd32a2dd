import type { Alarm, Member } from '../api.ts'
import { request } from '../data/request.ts'
import { Dialog } from '../parts/dialog.tsx'

export function MoveLeaderDialog({ member: { id, name } }: { member: Member }) {
  return (
    <Dialog
      title={`Make ${name} the leader?`}
      confirm="Move the leader"
      action={() => request('moveLeader', { id })}
    >
      <p>The leader brings {name} up to date and hands over. Writes pause for a moment.</p>
    </Dialog>
  )
}

export function DisarmDialog({ alarm, name }: { alarm: Alarm; name: string }) {
  return (
    <Dialog
      title={`Disarm ${alarm.type} of ${name}?`}
      confirm="Disarm"
      isDestructive={alarm.type === 'CORRUPT'}
      action={() => request('disarm', alarm)}
    >
      <p>Without alarms, the cluster accepts writes again. {riskOf(alarm, name)}</p>
    </Dialog>
  )
}

function riskOf({ type, isFreeze }: Alarm, name: string): string {
  if (isFreeze)
    return 'If the move has switched already, both clusters then accept writes, and their data diverges.'
  return type === 'CORRUPT'
    ? `Unless ${name} was replaced, it may serve wrong data.`
    : 'Unless space was freed, the alarm returns.'
}

export function BackupDialog() {
  const download = async (): Promise<void> => {
    const { url } = await request('backup', {})
    Object.assign(document.createElement('a'), { href: url, download: '' }).click()
  }
  return (
    <Dialog title="Download a backup" confirm="Download" action={download}>
      <p>
        The file holds all keys, values and users, unencrypted. It is an etcd snapshot, for{' '}
        <code>coracle snapshot restore</code> or <code>etcdutl</code>.
      </p>
    </Dialog>
  )
}
