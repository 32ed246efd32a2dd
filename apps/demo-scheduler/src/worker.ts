import { coordination } from '@coracle/coordination'
import { etcdClient } from '@coracle/etcd-client'

const etcd = etcdClient({ endpoints: process.env['ETCDCTL_ENDPOINTS'] ?? '127.0.0.1:2379' })
const { schedule } = coordination(etcd, { prefix: 'demo/', ttl: 3 })
const stop = new AbortController()
process.once('SIGINT', () => stop.abort()).once('SIGTERM', () => stop.abort())

console.log(`process ${process.pid} stands by`)
await schedule(
  'report',
  {
    cron: '* * * * * *',
    runs: 'at-least-once',
    maxAttempts: Infinity,
    missed: 'all',
    signal: stop.signal,
  },
  async ({ tick, token, held }) => {
    // The write is idempotent, and fenced against stale leaders.
    const write = { put: 'demo/last-report', value: tick.toISOString() }
    const { succeeded } = await etcd.txn({ compare: [held], success: [write] })
    if (succeeded) console.log(`process ${process.pid} ran ${write.value} with token ${token}`)
  },
)
await etcd.close()
