import { startMember } from '@coracle/cluster'
import { startServer } from '@coracle/etcd-api'
import { memoryStorage } from '@coracle/storage-memory'
import { freeAddresses } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import { coordination } from '../src/index.ts'

test('a lock stays held when the Raft leader restarts with an empty disk', async () => {
  const founders = await freeAddresses(3)
  const options = { founders, secret: 's'.repeat(32), log() {} }
  const start = async (address: string) => {
    const server = await startServer({
      cluster: (parts) => startMember({ ...parts, ...options, address, storage: memoryStorage() }),
    })
    onTestFinished(() => server.close())
    return server
  }
  const servers = await Promise.all(founders.map(start))
  const at = servers.findIndex(({ member }) => member.node.status().role === 'leader')
  const holder = coordination(servers.at(at - 1)!.client, { ttl: 60 })

  const order: string[] = []
  const { waiting, token } = await holder.lock('job', async ({ token }) => {
    await servers.at(at)!.close()
    const { client } = await start(founders.at(at)!)
    const waiting = coordination(client).lock('job', (next) => {
      order.push('successor')
      return next.token
    })
    for await (const _ of client.watch({ prefix: 'job/' }, { startRevision: token + 1 })) break
    order.push('holder')
    return { waiting, token }
  })
  expect(await waiting).toBeGreaterThan(token)
  expect(order).toEqual(['holder', 'successor'])
})
