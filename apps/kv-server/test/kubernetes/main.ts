/**
 * Tests the Helm chart against real Kubernetes controllers. Pass the path of a built checkout of
 * the previous release, and optionally the names of the scenarios to run. Requires Linux, with
 * kube-apiserver, kube-controller-manager, kubectl, helm, etcd and weed on the PATH.
 */
import assert from 'node:assert/strict'
import { join, resolve } from 'node:path'
import { builtProgram } from '@coracle/tooling-processes'
import { ControlPlane } from './control-plane.ts'
import { Kubelet } from './kubelet.ts'
import { Operator } from './operator.ts'
import { Release } from './release.ts'
import { SCENARIOS } from './scenarios.ts'

const [checkout, ...names] = process.argv.slice(2)
assert.ok(checkout, 'pass a built checkout of the previous release')
const known = Object.keys(SCENARIOS)
for (const name of names) assert.ok(known.includes(name), `the scenarios are ${known.join(', ')}`)
const previous = resolve(checkout, 'apps/kv-server')

await using api = new ControlPlane()
await api.start()
await using kubelet = new Kubelet(api, (image) =>
  image.endsWith(':previous') ? join(previous, 'dist/main.js') : builtProgram('main'),
)
await using release = new Release(api)
await release.createSecrets()
const operator = new Operator(api, kubelet, release)

try {
  for (const name of names.length > 0 ? names : known) {
    console.log(`# ${name}`)
    await SCENARIOS[name]!(operator, join(previous, 'deploy/chart'))
    await release.uninstall()
  }
} catch (error) {
  console.error(kubelet.logs())
  throw error
}
