import { isInstalled } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { etcd, type Member, startCluster } from '../src/index.ts'

test.runIf(isInstalled('etcd'))(
  'etcd is healthy after startup and after crash recovery',
  async () => {
    await using cluster = await startCluster(etcd(), { size: 1 })
    const [member] = cluster.members as [Member]
    const health = async (): Promise<unknown> => (await fetch(`${member.url}/health`)).json()
    expect(await health()).toMatchObject({ health: 'true' })
    await member.kill()
    await member.restart()
    expect(await health()).toMatchObject({ health: 'true' })
  },
)
