/** The procedures of the Kubernetes guide, with the rejections that guard them. */
import assert from 'node:assert/strict'
import { startBucket } from '@coracle/tooling-processes'
import type { Operator } from './operator.ts'
import { waitFor } from './wait.ts'

/** Removes the pods, which must be listed from the highest ordinal. */
export async function scaleDown(operator: Operator, pods: readonly string[]): Promise<void> {
  const { release } = operator
  const values = `replicas=${pods.at(-1)!.at(-1)}`
  await assert.rejects(release.upgrade(values), new RegExp(`removed: ${pods.join(', ')}`))
  for (const pod of pods) {
    await waitFor(`${pod} is removed`, async () => {
      const lines = (await release.coracle('member', 'list')).split('\n')
      const id = lines.find((line) => line.includes(pod))?.split(',')[0]
      if (id !== undefined) await release.coracle('member', 'remove', id)
    })
    await operator.kubectl(`delete pvc data-${pod} --wait=false`)
    await operator.awaitReadiness(pod, false)
  }
  await release.upgrade(values)
}

/** Scales from one member to three. One new pod fails, and Helm rolls back automatically. */
export async function scaleUpWithFailure({ release, kubelet }: Operator): Promise<void> {
  const automatic = ['--rollback-on-failure', '--timeout=20s']
  await assert.rejects(release.upgrade('replicas=3', ...automatic), /rollback would lose quorum/)
  kubelet.down.add('coracle-2')
  await release.upgrade('replicas=3,updateStrategy=OnDelete', '--server-side=false', ...automatic)
  const resume = 'updateStrategy=RollingUpdate'
  await assert.rejects(release.upgrade(resume, ...automatic), /has been rolled back/)
  await release.awaitWrites()
  kubelet.down.clear()
  await release.upgrade(resume)
}

export async function upgradeWhilePodIsDown(operator: Operator): Promise<void> {
  const { release } = operator
  await operator.takeDown('coracle-0')
  await assert.rejects(release.upgrade('image.tag=repaired'), /would lose quorum/)
  await release.upgrade('image.tag=repaired,updateStrategy=OnDelete', '--server-side=false')
  await release.awaitWrites()
  await operator.kubectl('delete pod/coracle-0')
  operator.kubelet.down.clear()
  await waitFor('the pod is ready', () => operator.awaitReadiness('coracle-0', true))
  await release.upgrade('updateStrategy=RollingUpdate')
}

/** Recovers from pod 1, after pods 0 and 2 have failed. */
export async function recoverFromQuorumLoss(operator: Operator): Promise<void> {
  const { release, kubelet } = operator
  const force = 'forceNewCluster=coracle-1'
  await assert.rejects(release.upgrade('env.ETCD_FORCE_NEW_CLUSTER=true'), /separate cluster/)
  await assert.rejects(release.upgrade(`${force},stopped=true`), /while pod coracle-0 exists/)
  await release.upgrade('stopped=true')
  await release.awaitNoPods()
  // From here on, the failed pods start whenever Kubernetes creates them.
  kubelet.down.clear()
  await release.upgrade('inspect=true')
  const [stale, latest] = await operator.countKeys(3)
  assert.ok(stale! < latest!)
  // The operator first recovers from the stale member, sees its data, and then corrects the choice.
  await release.upgrade('inspect=false')
  await operator.kubectl('delete pvc data-coracle-2')
  await release.upgrade('forceNewCluster=coracle-0')
  await operator.awaitFencing('fence', 'coracle-1')
  await release.upgrade('forceNewCluster=coracle-0')
  await assert.rejects(release.upgrade('forceNewCluster=,stopped=false'), /cannot end the recovery/)
  // The old member starts first, and is already fenced.
  kubelet.down.add('coracle-0')
  await release.upgrade('stopped=false,autoJoin=true')
  await operator.awaitFenced('coracle-1')
  kubelet.down.clear()
  await operator.awaitReadiness('coracle-2', true)
  await release.upgrade('stopped=true,forceNewCluster=')
  await release.awaitNoPods()
  await release.upgrade(force)
  // Pod 2 has joined the rejected survivor.
  await operator.awaitFencing('fence', 'coracle-0', 'coracle-2')
  await release.upgrade('stopped=false')
  await operator.awaitFenced('coracle-0', 'coracle-2')
  await release.verifyMember(1, 1)
  await operator.kubectl('delete pvc/data-coracle-2 pod/coracle-2')
  // With an empty volume, pod 2 becomes a voter. Deleting that volume would lose quorum again.
  await release.verifyMember(2, 2)
  await operator.replaceVolumes('coracle-0')
  await release.verify(3)
  await release.upgrade('forceNewCluster=')
}

/** Chooses a survivor with an empty volume, rolls back, and then returns to the old cluster. */
export async function cancelRecovery(operator: Operator): Promise<void> {
  const { release, api } = operator
  const template = '--template={{.Release.Version}}'
  const revision = (await api.run('helm', 'get', 'all', 'coracle', template)).trim()
  await release.upgrade('stopped=true')
  await release.awaitNoPods()
  const { spec } = await api.call<{ spec: object }>('persistentvolumeclaims/data-coracle-0')
  await operator.kubectl('delete pvc data-coracle-0')
  await api.call('persistentvolumeclaims', 'POST', { metadata: { name: 'data-coracle-0' }, spec })
  await assert.rejects(release.upgrade('forceNewCluster=coracle-0'), /coracle-recovery/)
  await operator.awaitFencing('fence', 'coracle-1', 'coracle-2')
  await operator.deleteRecoveryPods()

  await api.run('helm', 'rollback', 'coracle', revision)
  await operator.awaitFenced('coracle-1', 'coracle-2')

  await release.upgrade('stopped=true,forceNewCluster=,unfence=true')
  await operator.awaitFencing('unfence', 'coracle-0', 'coracle-1', 'coracle-2')
  await release.upgrade('stopped=false,unfence=false')
}

export async function backUpAndRestore(
  operator: Operator,
  replicas: number,
  more: readonly string[] = [],
): Promise<void> {
  const { release, api } = operator
  await using bucket = await startBucket()
  const archive = `${bucket.address}/prod`
  const secret = { metadata: { name: 'coracle-backup' }, stringData: bucket.variables }
  await api.call('secrets', 'POST', secret)
  await release.upgrade([`backup.to=${archive}`, 'backup.envSecret=coracle-backup', ...more].join())
  await waitFor('a backup is saved', () => release.coracle('backup', 'full'))
  await release.upgrade('stopped=true')
  await operator.kubectl('delete pvc data-coracle-0')
  await release.upgrade('restore.enabled=true')
  await operator.awaitPhase('coracle-restore', 'Succeeded')
  const others = Array.from({ length: replicas - 1 }, (_, i) => `coracle-${i + 1}`)
  await operator.awaitFencing('fence', ...others)
  await release.upgrade('stopped=false,autoJoin=true')
  await operator.awaitFenced(...others)
  await release.verifyMember(0, 1)
  await operator.replaceVolumes(...others)
  await release.verify(replicas)
  await release.upgrade('restore.enabled=false')
  await release.verify(replicas)
  await waitFor('the backup resumes', () => release.coracle('backup', 'full'))
  assert.match(await release.coracle('auth', 'status'), /Status: true/)
  await release.upgrade('backup.to=')
  await api.call('secrets/coracle-backup', 'DELETE')
}
