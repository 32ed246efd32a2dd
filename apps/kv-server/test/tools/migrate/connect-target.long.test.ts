import { startCluster } from '@coracle/etcd-api'
import { ClientError, Code } from '@coracle/etcd-client'
import { expect, test, vi } from 'vitest'
import { connectTarget } from '../../../src/tools/migrate/live/connect-target.ts'
import { fetchMigrationState } from '../../../src/tools/migrate/live/coracle-target.ts'

vi.mock('../../../src/tools/migrate/live/coracle-target.ts', { spy: true })

test('detects a member running an older release, even if it is not listed in --to', async () => {
  await using cluster = await startCluster({ members: 3, listen: ['127.0.0.1:0'] })
  const [named, , earlier] = cluster.members
  const access = { endpoints: named!.endpoints, tls: undefined, user: undefined }
  await using uniform = await connectTarget(access)
  expect(uniform.hasPhases).toBe(true)

  const state = await uniform.state()
  const { memberId } = await earlier!.client.status()
  vi.mocked(fetchMigrationState).mockImplementation(async (client) => {
    if ((await client.status()).memberId !== memberId) return state
    throw new ClientError({ code: Code.UNIMPLEMENTED, message: 'unknown method' })
  })
  await using mixed = await connectTarget(access)
  expect(mixed.hasPhases).toBe(false)
})
