import { execFileSync } from 'node:child_process'
import { isInstalled } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { formatMetrics } from '../src/index.ts'
import { start, virtualNetwork } from './support.ts'

test.runIf(isInstalled('promtool'))('promtool accepts the metrics', async () => {
  const network = virtualNetwork()
  const member = await start({ network, address: 'a"\\\n', founders: ['a"\\\n'] })
  const input = formatMetrics(member.health())
  expect(input).toContain('coracle_cluster_ready 1\n')
  execFileSync('promtool', ['check', 'metrics'], { input })
})
