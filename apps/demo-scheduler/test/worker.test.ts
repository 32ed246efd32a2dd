import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { startServer } from '@coracle/etcd-api'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test, vi } from 'vitest'

const pathOf = (name: string): string => join(import.meta.dirname, '..', name)

test('a worker writes a scheduled report and exits on SIGTERM', LONG, async () => {
  await using server = await startServer({ listen: ['127.0.0.1:0'] })
  vi.stubEnv('ETCDCTL_ENDPOINTS', server.addresses.join(','))
  const once = vi.spyOn(process, 'once').mockReturnValue(process)
  const worker = import('../src/worker.ts')
  await expect.poll(() => server.client.get('demo/last-report')).not.toBeNull()
  const [, terminate] = once.mock.calls.find(([event]) => event === 'SIGTERM')!
  terminate()
  await worker
})

test('the README contains the complete worker source', () => {
  expect(readFileSync(pathOf('README.md'), 'utf8')).toContain(
    readFileSync(pathOf('src/worker.ts'), 'utf8'),
  )
})
