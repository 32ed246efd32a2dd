/**
 * Tests the Helm chart against real Kubernetes controllers. Pass the path of a built checkout of
 * the previous release. Requires Linux, with kube-apiserver, kube-controller-manager, kubectl, helm
 * and weed on the PATH.
 */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { builtProgram, startBucket } from '@coracle/tooling-processes'
import { parseAllDocuments } from 'yaml'
import { ControlPlane } from './control-plane.ts'
import { Kubelet } from './kubelet.ts'
import { DEPLOY, Release } from './release.ts'
import { waitFor } from './wait.ts'

const [checkout] = process.argv.slice(2)
assert.ok(checkout, 'pass a built checkout of the previous release')
const previous = resolve(checkout, 'apps/kv-server')

await using api = new ControlPlane()
await api.start()
await using kubelet = new Kubelet(api, (image) =>
  image.endsWith(':previous') ? join(previous, 'dist/main.js') : builtProgram('main'),
)
await using release = new Release(api)
await release.createSecrets()

const kubectl = (command: string): Promise<string> => api.run('kubectl', ...command.split(' '))

async function step(title: string, replicas: number, run: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now()
  await run()
  await release.verify(replicas)
  const seconds = Math.round((performance.now() - startMs) / 1_000)
  console.log(`ok ${title} (${seconds} s, ${release.acknowledged.size} acknowledged writes)`)
}

function stepUnderLoad(
  title: string,
  replicas: number,
  run: () => Promise<unknown>,
): Promise<void> {
  return step(title, replicas, async () => {
    await using _ = release.startLoad()
    await release.awaitWrites()
    await run()
    await release.verify(replicas)
    await release.awaitWrites()
  })
}

function awaitReadiness(pod: string, isReady: boolean): Promise<string> {
  return kubectl(`wait pod/${pod} --for=condition=Ready=${isReady} --timeout=5m`)
}

async function takeDown(pod: string): Promise<void> {
  kubelet.down.add(pod)
  await awaitReadiness(pod, false)
}

async function loseVolumeDuringOutage(): Promise<void> {
  await takeDown('coracle-1')
  await release.awaitWrites()
  await takeDown('coracle-2')
  await kubectl('delete pvc/data-coracle-0 pod/coracle-0')
  await waitFor('the emptied member waits', () => kubelet.logs().includes('waiting for all'))
  kubelet.down.delete('coracle-1')
  await waitFor('it finds the lagging member', () => kubelet.logs().includes('no leader responds'))
  kubelet.down.clear()
}

async function scaleDown(): Promise<void> {
  await assert.rejects(release.upgrade('replicas=3'), /removed: coracle-4, coracle-3/)
  for (const pod of ['coracle-4', 'coracle-3']) {
    await waitFor(`${pod} is removed`, async () => {
      const lines = (await release.coracle('member', 'list')).split('\n')
      const id = lines.find((line) => line.includes(pod))?.split(',')[0]
      if (id !== undefined) await release.coracle('member', 'remove', id)
    })
    await kubectl(`delete pvc data-${pod} --wait=false`)
    await awaitReadiness(pod, false)
  }
  await release.upgrade('replicas=3')
}

async function upgradeWhilePodIsDown(): Promise<void> {
  await takeDown('coracle-0')
  await assert.rejects(release.upgrade('image.tag=repaired'), /would lose quorum/)
  await release.upgrade('image.tag=repaired,updateStrategy=OnDelete', '--server-side=false')
  await release.awaitWrites()
  await kubectl('delete pod/coracle-0')
  kubelet.down.clear()
  await waitFor('the pod is ready', () => awaitReadiness('coracle-0', true))
  await release.upgrade('updateStrategy=RollingUpdate')
}

async function backUpAndRestore(): Promise<void> {
  await using bucket = await startBucket()
  const archive = `${bucket.address}/prod`
  const secret = { metadata: { name: 'coracle-backup' }, stringData: bucket.variables }
  await api.call('secrets', 'POST', secret)
  const values = `backup.to=${archive},backup.envSecret=coracle-backup,backup.tlsSecret=root`
  await release.upgrade(values)
  await waitFor('a backup is saved', () => release.coracle('backup', 'full'))
  await release.uninstall()
  const manifest = (await readFile(join(DEPLOY, 'restore.yaml'), 'utf8'))
    .replace('s3://bucket/prod', archive)
    .replaceAll('http://', 'https://')
  for (const document of parseAllDocuments(manifest))
    await api.call(`${String(document.get('kind')).toLowerCase()}s`, 'POST', document.toJS())
  await kubectl('wait pod/coracle-restore --for=jsonpath={.status.phase}=Succeeded --timeout=5m')
  await kubectl('delete pod/coracle-restore')
  await release.install(values)
  await waitFor('the backup resumes', () => release.coracle('backup', 'full'))
  assert.match(await release.coracle('auth', 'status'), /Status: true/)
  await release.upgrade('backup.to=')
}

async function withRelease(
  { replicas, tag = '', chart }: { replicas: number; tag?: string; chart?: string },
  run: () => Promise<void>,
): Promise<void> {
  release.acknowledged.clear()
  const values = `replicas=${replicas},image.tag=${tag}`
  await step(`install with ${values}`, replicas, () => release.install(values, chart))
  await release.enableAuthentication()
  await run()
  await release.uninstall()
}

try {
  await withRelease({ replicas: 1 }, async () => {
    await stepUnderLoad('scale to three', 3, () => release.upgrade('replicas=3'))
    await stepUnderLoad('scale to five', 5, () => release.upgrade('replicas=5'))
    await stepUnderLoad('lose a volume', 5, () =>
      kubectl('delete pvc/data-coracle-0 pod/coracle-0'),
    )
    await stepUnderLoad('roll out another image', 5, () => release.upgrade('image.tag=next'))
    await stepUnderLoad('scale down to three', 3, scaleDown)
    await stepUnderLoad('upgrade while pod 0 is down', 3, upgradeWhilePodIsDown)
    await step('back up and restore', 3, backUpAndRestore)
  })
  await withRelease({ replicas: 3 }, () =>
    stepUnderLoad('lose a volume while the other pods are down', 3, loseVolumeDuringOutage),
  )
  const old = { replicas: 3, tag: 'previous', chart: join(previous, 'deploy/chart') }
  await withRelease(old, () =>
    stepUnderLoad('upgrade the previous release while pod 0 is down', 3, upgradeWhilePodIsDown),
  )
  await withRelease(old, () =>
    stepUnderLoad('upgrade from the previous release and scale to five', 5, () =>
      release.upgrade('image.tag=next,replicas=5'),
    ),
  )
} catch (error) {
  console.error(kubelet.logs())
  throw error
}
