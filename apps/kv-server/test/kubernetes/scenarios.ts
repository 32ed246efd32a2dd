/** Each scenario installs its own release, so it can run alone. */
import assert from 'node:assert/strict'
import { runAsDependency } from './dependency.ts'
import { runFromTemplate } from './gitops.ts'
import { MUTUAL_TLS, type Operator } from './operator.ts'
import {
  backUpAndRestore,
  cancelRecovery,
  recoverFromQuorumLoss,
  scaleDown,
  scaleUpWithFailure,
  upgradeWhilePodIsDown,
} from './procedures.ts'

type Scenario = (operator: Operator, previousChart: string) => Promise<void>

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  async scale(operator) {
    const { release } = operator
    await operator.installSecurely(1)
    await operator.stepUnderLoad('scale to three', 3, () => scaleUpWithFailure(operator))
    await operator.stepUnderLoad('scale to five', 5, () => release.upgrade('replicas=5'))
    await operator.stepUnderLoad('lose a volume', 5, () =>
      operator.kubectl('delete pvc/data-coracle-0 pod/coracle-0'),
    )
    await operator.stepUnderLoad('roll out another image', 5, () =>
      release.upgrade('image.tag=next'),
    )
    await operator.stepUnderLoad('scale down to three', 3, () =>
      scaleDown(operator, ['coracle-4', 'coracle-3']),
    )
    await operator.stepUnderLoad('upgrade while pod 0 is down', 3, () =>
      upgradeWhilePodIsDown(operator),
    )
  },

  async restore(operator) {
    await operator.installSecurely(3, ['autoJoin=false'])
    await operator.stepUnderLoad('write data', 3, () => operator.release.awaitWrites())
    await operator.step('back up and restore', 3, () =>
      backUpAndRestore(operator, 3, ['backup.tlsSecret=root']),
    )
    await operator.step('reinstall on the restored volume', 3, async () => {
      await operator.api.run('helm', 'uninstall', 'coracle')
      await operator.release.awaitNoPods()
      const withSnapshot = operator.release.install('initialSnapshot.claim=snapshot')
      await assert.rejects(withSnapshot, /claims of an earlier installation/)
      await operator.release.install(`autoJoin=false,${MUTUAL_TLS}`)
      assert.match(await operator.kubectl('get cm/coracle-initial -o yaml'), /STATE: existing/)
    })
  },

  async 'lost-volume'(operator) {
    const { release, kubelet } = operator
    await operator.installSecurely(3)
    await operator.stepUnderLoad('lose a volume while the other pods are down', 3, async () => {
      await operator.takeDown('coracle-1')
      await release.awaitWrites()
      await operator.takeDown('coracle-2')
      await operator.kubectl('delete pvc/data-coracle-0 pod/coracle-0')
      await operator.awaitLog('waiting for all')
      kubelet.down.delete('coracle-1')
      await operator.awaitLog('no leader responds')
      kubelet.down.clear()
    })
    await operator.stepUnderLoad('enlarge the claim template', 3, async () => {
      await operator.kubectl('delete statefulset coracle --cascade=orphan')
      await release.upgrade('persistence.size=16Gi,initialClusterState=existing')
    })
  },

  async 'lost-quorum'(operator) {
    await operator.installSecurely(3, ['autoJoin=false'])
    await operator.step('recover from pod 1', 3, async () => {
      {
        // The load ends here, because writes to a rejected survivor are lost.
        await using _ = operator.release.startLoad()
        await operator.takeDown('coracle-0')
        // Every earlier write reaches pod 1 before any later one is acknowledged.
        await operator.release.awaitWrites()
        await operator.takeDown('coracle-2')
      }
      await recoverFromQuorumLoss(operator)
    })
    await operator.stepUnderLoad('restart the survivor twice', 3, async () => {
      await operator.kubectl('delete pod/coracle-1')
      await operator.release.verify(3)
      await operator.kubectl('delete pod/coracle-1')
    })
  },

  async 'cancel-recovery'(operator) {
    await operator.installSecurely(3)
    await operator.stepUnderLoad('write data', 3, () => operator.release.awaitWrites())
    await operator.step('cancel a rejected recovery', 3, () => cancelRecovery(operator))
  },

  async 'enable-tls'(operator) {
    const { release } = operator
    await release.connect('none')
    await operator.step('install without TLS', 3, () => release.install('replicas=3'))
    await operator.stepUnderLoad('write data', 3, () => release.awaitWrites())
    await release.connect('certificate')
    await operator.step('enable client TLS', 3, () => release.upgrade('tls.clientSecret=member'))
    await operator.stepUnderLoad('enable peer TLS', 3, async () => {
      await assert.rejects(release.upgrade('tls.peerSecret=member'), /scale down to one member/)
      await scaleDown(operator, ['coracle-2', 'coracle-1'])
      await release.upgrade('tls.peerSecret=member')
      await release.verify(1)
      await release.upgrade('replicas=3,updateStrategy=OnDelete', '--server-side=false')
      await release.upgrade('updateStrategy=RollingUpdate')
    })
    assert.doesNotMatch(await release.coracle('member', 'list'), /http:/)
  },

  async 'enable-auth'(operator, previousChart) {
    const { api, release } = operator
    const loseVolume = () => operator.kubectl('delete pvc/data-coracle-0 pod/coracle-0')
    await release.connect('none')
    await operator.step('install the previous release without a password', 3, () =>
      release.install('image.tag=previous', previousChart),
    )
    await release.enableAuthentication('password')
    await release.connect('password')
    await operator.stepUnderLoad('upgrade, and add the password', 3, () =>
      release.upgrade('image.tag=next,auth.rootPasswordSecret=password,auth.rootPasswordKey=root'),
    )
    await operator.stepUnderLoad('lose a volume', 3, loseVolume)
    await operator.stepUnderLoad('roll back', 3, () => api.run('helm', 'rollback', 'coracle'))
  },

  dependency: runAsDependency,

  gitops: runFromTemplate,

  async 'repair-upgrade'(operator, previousChart) {
    await operator.installSecurely(3, ['image.tag=previous'], previousChart)
    await operator.stepUnderLoad('upgrade the previous release while pod 0 is down', 3, () =>
      upgradeWhilePodIsDown(operator),
    )
  },

  async rollback(operator, previousChart) {
    const { api, release } = operator
    await operator.installSecurely(3, ['image.tag=previous'], previousChart)
    await operator.stepUnderLoad('upgrade from the previous release', 3, () =>
      release.upgrade('image.tag=next'),
    )
    assert.match(await operator.kubectl('get pod/coracle-0 -o yaml'), /runAsUser: 1000/)
    await operator.stepUnderLoad('roll back', 3, () => api.run('helm', 'rollback', 'coracle'))
    await operator.stepUnderLoad('upgrade again and scale to five', 5, () =>
      release.upgrade('image.tag=next,replicas=5'),
    )
  },
}
