/** The chart as a dependency of an application, replacing an etcd cluster. */
import assert from 'node:assert/strict'
import { cp, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { etcd, startCluster } from '@coracle/tooling-processes'
import { adminOf } from '../support/admin.ts'
import { directClient } from '../support/direct-client.ts'
import type { Operator } from './operator.ts'
import { addressOf } from './pod.ts'
import { backUpAndRestore } from './procedures.ts'
import { CHART } from './release.ts'

const VALUES = [
  'enabled=true',
  'auth.rootPasswordSecret=password',
  'auth.rootPasswordKey=root',
  'initialSnapshot.claim=snapshot',
  'podSecurityContext.enabled=false',
  'networkPolicy.allowExternal=true',
].join()

export async function runAsDependency(operator: Operator): Promise<void> {
  const { api, kubelet, release } = operator
  await using source = await startCluster(etcd(), { size: 1 })
  const snapshot = await fillAndSave(source.members[0]!.address, release.acknowledged)
  await api.call('persistentvolumeclaims', 'POST', claimNamed('snapshot'))
  await kubelet.upload('snapshot', 'snapshot.db', snapshot)
  const parent = await writeParent(join(source.directory, 'app'))
  await release.connect('password')
  await operator.step('install with a password and an etcd snapshot', 3, () =>
    release.installParent(VALUES, parent),
  )
  await using anonymous = directClient(`${addressOf('coracle-1')}:2379`)
  await assert.rejects(anonymous.get('load/etcd-0'), /user name is empty/)

  await operator.stepUnderLoad(
    'lose the restored volume while the others are down',
    3,
    async () => {
      await operator.takeDown('coracle-1')
      await operator.takeDown('coracle-2')
      await operator.kubectl('delete pvc/data-coracle-0 pod/coracle-0')
      await operator.awaitLog('waiting for all initial members before restoring')
      kubelet.down.clear()
    },
  )
  await assert.rejects(release.upgrade('initialSnapshot.path=other.db'), /only to a new cluster/)
  await assert.rejects(release.upgrade('fullnameOverride=other'), /cannot rename/)
  await operator.stepUnderLoad('scale to five', 5, () => release.upgrade('replicas=5'))
  assert.doesNotMatch(await operator.kubectl('get pod/coracle-0 -o yaml'), /runAsUser|snapshot/)
  await operator.stepUnderLoad('roll out the previous release', 5, () =>
    release.upgrade('image.tag=previous'),
  )
  await operator.stepUnderLoad('roll back', 5, () => api.run('helm', 'rollback', 'coracle'))
  await operator.stepUnderLoad('roll back to three pods, and scale back', 5, async () => {
    await operator.kubectl('delete pvc/snapshot')
    const rollback = api.run('helm', 'rollback', 'coracle', '1')
    await operator.kubectl('wait pod/coracle-needs-pvc --for=create --timeout=5m')
    await release.verify(5)
    // An empty volume is enough.
    await api.call('persistentvolumeclaims', 'POST', claimNamed('snapshot'))
    await rollback
    await operator.kubectl('rollout status statefulset/coracle')
    await release.awaitWrites()
    await release.upgrade('replicas=5')
  })
  await operator.step('back up and restore', 5, () => backUpAndRestore(operator, 5))
  assert.doesNotMatch(await operator.kubectl('get pvc/app -o yaml'), /deletionTimestamp/)
}

async function fillAndSave(address: string, acknowledged: Set<string>): Promise<Uint8Array> {
  await using client = directClient(address)
  for (let i = 0; i < 100; i++) {
    const key = `load/etcd-${i}`
    await client.put(key, key)
    acknowledged.add(key)
  }
  using admin = adminOf(address)
  return await admin.snapshot()
}

function claimNamed(name: string): object {
  const labels = { 'app.kubernetes.io/name': name, 'app.kubernetes.io/instance': 'coracle' }
  const spec = { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } }
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name, labels }, spec }
}

/** Writes a chart that has a volume of its own. */
export async function writeParent(directory: string): Promise<string> {
  const dependencies = [{ name: 'coracle', version: '*', condition: 'coracle.enabled' }]
  const chart = { apiVersion: 'v2', name: 'app', version: '1.0.0', dependencies }
  await cp(CHART, join(directory, 'charts/coracle'), { recursive: true })
  await mkdir(join(directory, 'templates'))
  await writeFile(join(directory, 'Chart.yaml'), JSON.stringify(chart))
  await writeFile(join(directory, 'templates/claim.yaml'), JSON.stringify(claimNamed('app')))
  return directory
}
