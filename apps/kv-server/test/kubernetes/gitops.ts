/** The chart as a dependency that is applied from `helm template`, where `lookup` finds nothing. */
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { writeParent } from './dependency.ts'
import type { Operator } from './operator.ts'
import { waitFor } from './wait.ts'

const PASSWORD = ['auth.rootPasswordSecret=password', 'auth.rootPasswordKey=root']

class Manifests implements AsyncDisposable {
  readonly #operator: Operator
  readonly #directory: string

  private constructor(operator: Operator, directory: string) {
    this.#operator = operator
    this.#directory = directory
  }

  static async create(operator: Operator): Promise<Manifests> {
    const directory = await mkdtemp(join(tmpdir(), 'coracle-gitops-'))
    await writeParent(join(directory, 'app'))
    return new Manifests(operator, directory)
  }

  /** Deletes the previous step's recovery pods, as a GitOps tool would, and applies these values. */
  async apply(...values: string[]): Promise<void> {
    const set = ['enabled=true', 'networkPolicy.allowExternal=true', ...values].map(
      (each) => `--set=coracle.${each}`,
    )
    const chart = join(this.#directory, 'app')
    const file = join(this.#directory, 'manifests.yaml')
    await writeFile(
      file,
      await this.#operator.api.run('helm', 'template', 'coracle', chart, ...set),
    )
    await this.#operator.deleteRecoveryPods()
    await this.#operator.kubectl(`apply -f ${file}`)
  }

  /** Keeps the members' volumes. */
  async uninstall(): Promise<void> {
    await this.#operator.kubectl(`delete -f ${join(this.#directory, 'manifests.yaml')}`)
    await this.#operator.release.awaitNoPods()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return rm(this.#directory, { recursive: true })
  }
}

export async function runFromTemplate(operator: Operator): Promise<void> {
  const { release } = operator
  await using manifests = await Manifests.create(operator)
  await release.connect('none')
  await operator.step('install without a password', 3, () => manifests.apply())
  await release.connect('password')
  await operator.step('reinstall with a password', 3, async () => {
    await manifests.uninstall()
    await manifests.apply(...PASSWORD)
    for (const pod of ['coracle-0', 'coracle-1', 'coracle-2'])
      await operator.awaitLog('has authentication disabled', pod)
    await manifests.uninstall()
    await operator.kubectl('delete pvc --all')
    await manifests.apply(...PASSWORD)
  })
  await operator.stepUnderLoad('write data', 3, () => release.awaitWrites())
  await operator.step('recover after choosing an empty survivor', 3, () =>
    recover(operator, (...values) => manifests.apply(...PASSWORD, ...values)),
  )
  await operator.stepUnderLoad('end the recovery', 3, () => manifests.apply(...PASSWORD))
  await manifests.uninstall()
}

/** Pod 0 loses its volume while the others are down. Pod 1 is the only one with every write. */
async function recover(
  operator: Operator,
  apply: (...values: string[]) => Promise<void>,
): Promise<void> {
  const { release, kubelet } = operator
  await operator.takeDown('coracle-2')
  {
    await using _ = release.startLoad()
    await release.awaitWrites()
  }
  await operator.takeDown('coracle-1')
  await operator.kubectl('delete pvc/data-coracle-0 pod/coracle-0')
  await waitFor('the new pod runs', () => operator.awaitReadiness('coracle-0', false))
  await operator.awaitLog('waiting for all initial members', 'coracle-0')

  await apply('stopped=true')
  await release.awaitNoPods()
  kubelet.down.clear()
  await apply('stopped=true', 'forceNewCluster=coracle-0')
  await operator.awaitPhase('coracle-recovery', 'Failed')
  assert.match(kubelet.logOf('coracle-recovery'), /has never received any data/)
  await operator.awaitFencing('fence', 'coracle-1', 'coracle-2')

  await apply('stopped=true', 'inspect=true')
  const [empty, latest, stale] = await operator.countKeys(3)
  assert.equal(empty, 0)
  assert.ok(latest! >= release.acknowledged.size && stale! > 0 && stale! < latest!)

  await apply('stopped=true', 'forceNewCluster=coracle-1')
  await operator.awaitPhase('coracle-recovery', 'Succeeded')
  await operator.awaitFencing('fence', 'coracle-0', 'coracle-2')
  await apply('forceNewCluster=coracle-1')
  await operator.awaitFenced('coracle-0', 'coracle-2')
  await release.verifyMember(1, 1)

  // Ending the recovery too early must not start the old members, even if the survivor is down.
  await operator.takeDown('coracle-1')
  await apply()
  await waitFor('the rollout removes the check from pod 2, which still fails', () => {
    const log = kubelet.logOf('coracle-2')
    return log.includes('must not start') && !log.includes('not prepared')
  })
  kubelet.down.clear()
  await apply('forceNewCluster=coracle-1')
  await operator.replaceVolumes('coracle-0', 'coracle-2')
}
