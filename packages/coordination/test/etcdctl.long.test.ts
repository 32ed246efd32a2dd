import { startServer } from '@coracle/etcd-api'
import { startProgram } from '@coracle/tooling-processes/program'
import { isInstalled, until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { coordination } from '../src/index.ts'

test.runIf(isInstalled('etcdctl')).each(['lock a', 'elect a go'])(
  'shares locks with `etcdctl %s`',
  async (command) => {
    await using server = await startServer({ listen: ['127.0.0.1:0'] })
    const locks = coordination(server.client, { ttl: 600 })
    const etcdctl = await locks.lock('a', async () => {
      const waiter = startProgram('etcdctl', command.split(' '), {
        ETCDCTL_ENDPOINTS: server.addresses[0],
        ETCDCTL_DIAL_TIMEOUT: '30s',
      })
      await until('etcdctl is queued', async () => {
        const { pairs } = await server.client.range({ prefix: 'a/' })
        return pairs.length === 2 || null
      })
      expect(await waiter.printed('')).toBe('')
      return waiter
    })
    await etcdctl.printed('a/')
    expect(await locks.tryLock('a', () => {})).toEqual({ acquired: false })
  },
)
