import { coordination } from '@coracle/coordination'
import { startServer } from '@coracle/etcd-api'
import { etcdClient } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { database, table } from '../src/index.ts'

test.each(['network', 'in-process'])(
  "locks and tables use the %s client's namespace",
  async (kind) => {
    await using server = await startServer({ listen: ['127.0.0.1:0'] })
    const whole = server.client
    await using app =
      kind === 'network'
        ? etcdClient({ endpoints: server.addresses, namespace: 'app/' })
        : server.connect({ namespace: 'app/' })
    await coordination(app).lock('job', async ({ held }) => {
      expect((await app.txn({ compare: [held] })).succeeded).toBe(true)
      const fromOutside = coordination(whole, { prefix: 'app/' })
      expect(await fromOutside.tryLock('job', () => {})).toEqual({ acquired: false })
    })
    const tables = { counts: table<number>() }
    await using inside = database(app, { prefix: 'db/', tables })
    await inside.transaction(({ counts }) => counts.put('visits', 1))
    await using outside = database(whole, { prefix: 'app/db/', tables })
    for (const db of [inside, outside])
      expect(await db.read(({ counts }) => counts.get('visits'))).toBe(1)
  },
)
