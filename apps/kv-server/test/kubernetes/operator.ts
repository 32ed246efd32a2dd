/** The actions from which scenarios are composed. Each step ends with a check of the data. */
import type { ControlPlane } from './control-plane.ts'
import type { Kubelet } from './kubelet.ts'
import type { Release } from './release.ts'
import { waitFor } from './wait.ts'

const PENDING_MEMBERS =
  '--field-selector=status.phase=Pending -l app.kubernetes.io/name=coracle,app.kubernetes.io/instance=coracle'

export const MUTUAL_TLS = 'tls.clientSecret=member,tls.peerSecret=member'

export class Operator {
  readonly api: ControlPlane
  readonly kubelet: Kubelet
  readonly release: Release

  constructor(api: ControlPlane, kubelet: Kubelet, release: Release) {
    this.api = api
    this.kubelet = kubelet
    this.release = release
  }

  kubectl(command: string): Promise<string> {
    return this.api.run('kubectl', ...command.split(' '))
  }

  async step(title: string, replicas: number, run: () => Promise<unknown>): Promise<void> {
    const startMs = performance.now()
    await run()
    await this.release.verify(replicas)
    const seconds = Math.round((performance.now() - startMs) / 1_000)
    const writes = this.release.acknowledged.size
    console.log(`ok ${title} (${seconds} s, ${writes} acknowledged writes)`)
  }

  stepUnderLoad(title: string, replicas: number, run: () => Promise<unknown>): Promise<void> {
    return this.step(title, replicas, async () => {
      await using _ = this.release.startLoad()
      await this.release.awaitWrites()
      await run()
      await this.release.verify(replicas)
      await this.release.awaitWrites()
    })
  }

  /** Installs the chart with mutual TLS, and enables authentication. */
  async installSecurely(
    replicas: number,
    more: readonly string[] = [],
    chart?: string,
  ): Promise<void> {
    const values = [`replicas=${replicas}`, ...more].join(',')
    await this.release.connect('certificate')
    await this.step(`install with ${values}`, replicas, () =>
      this.release.install(`${values},${MUTUAL_TLS}`, chart),
    )
    await this.release.enableAuthentication()
  }

  async awaitReadiness(pod: string, isReady: boolean): Promise<void> {
    await this.kubectl(`wait pod/${pod} --for=condition=Ready=${isReady} --timeout=5m`)
  }

  /** Waits until the given pod, or any pod, logs the text. */
  awaitLog(text: string, pod?: string): Promise<void> {
    return waitFor(`${pod ?? 'a pod'} logs "${text}"`, () =>
      (pod === undefined ? this.kubelet.logs() : this.kubelet.logOf(pod)).includes(text),
    )
  }

  async awaitPhase(pod: string, phase: 'Succeeded' | 'Failed'): Promise<void> {
    await this.kubectl(`wait pod/${pod} --for=jsonpath={.status.phase}=${phase} --timeout=5m`)
  }

  /** Returns the number of keys that each inspection pod reports. */
  async countKeys(replicas: number): Promise<number[]> {
    const counts = []
    for (let ordinal = 0; ordinal < replicas; ordinal++) {
      const pod = `coracle-${ordinal}-inspect`
      await this.awaitPhase(pod, 'Succeeded')
      counts.push(Number(/(\d+) \|\n/.exec(this.kubelet.logOf(pod))?.[1]))
    }
    return counts
  }

  async awaitFenced(...pods: string[]): Promise<void> {
    for (const pod of pods) await this.awaitLog('must not start', pod)
  }

  /** Waits for the pods that fence these members' volumes, or that lift the fence. */
  async awaitFencing(action: 'fence' | 'unfence', ...pods: string[]): Promise<void> {
    for (const pod of pods) await this.awaitPhase(`${pod}-${action}`, 'Succeeded')
  }

  /** Replaces the volumes that the guide's command selects, which must be those of `pods`. */
  async replaceVolumes(...pods: string[]): Promise<void> {
    await waitFor(`only ${pods.join(' and ')} are pending`, async () => {
      const pending = await this.kubectl(`get pod -o name ${PENDING_MEMBERS}`)
      return pending === pods.map((pod) => `pod/${pod}\n`).join('')
    })
    for (const pod of pods) await this.kubectl(`delete pvc/data-${pod} pod/${pod}`)
  }

  async deleteRecoveryPods(): Promise<void> {
    await this.kubectl('delete pod -l app.kubernetes.io/name=coracle-recovery')
  }

  async takeDown(pod: string): Promise<void> {
    this.kubelet.down.add(pod)
    await this.awaitReadiness(pod, false)
  }
}
