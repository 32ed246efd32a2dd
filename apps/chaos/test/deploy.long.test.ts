import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { deploy, found } from '../src/deploy/deployments.ts'
import { Fleet } from '../src/deploy/fleet.ts'

const createFleet = () =>
  Fleet.create(join(import.meta.dirname, '..'), async () => (await freePorts(1))[0]!)

test("the example service's counter stays correct during the documented deployment procedures", async () => {
  await using fleet = await createFleet()
  await found(fleet)
  const metrics = await (await fleet.get(fleet.machines[0]!, '/metrics')).text()
  expect(metrics).toContain('coracle_cluster_warnings')
  for (const step of [
    'reload',
    'scale with learners',
    'replace, stopping first',
    'back up and restore',
    'lose the majority',
  ])
    await deploy(fleet, step, fleet.machines[0]!)
}, 300_000)

test('two node:cluster workers cannot share a peer port', async () => {
  await using fleet = await createFleet()
  const address = await fleet.drawAddress()
  const program = `
    import cluster from 'node:cluster'
    import { once } from 'node:events'
    if (cluster.isPrimary) {
      for (const DATA of ['one', 'two']) console.log(...(await once(cluster.fork({ DATA }), 'message')).slice(0, 1))
      process.exit()
    }
    const { defineMachine, startReplica } = await import('@coracle/replica')
    const options = { address: '${address}', founders: ['${address}'], insecure: true, tickMs: 10 }
    await startReplica(defineMachine({ initial: () => ({}), commands: {} }), { ...options, location: process.env.DATA })
      .then(() => process.send('serves'), ({ cause }) => process.send(cause.code))`
  await writeFile(join(fleet.folder, 'workers.mjs'), program)
  const { stdout } = await promisify(execFile)(process.execPath, ['workers.mjs'], {
    cwd: fleet.folder,
  })
  expect(stdout).toBe('serves\nEADDRINUSE\n')
})
