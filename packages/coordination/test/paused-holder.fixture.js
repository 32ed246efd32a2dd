/** Suspends itself with SIGSTOP while holding the lock, then attempts a write when resumed. */
import { writeSync } from 'node:fs'
import { etcdClient } from '@coracle/etcd-client'
import { coordination } from '../src/index.ts'

const etcd = etcdClient({ endpoints: process.argv[2] })
await coordination(etcd, { ttl: 600 })
  .lock('a', async ({ held, signal }) => {
    writeSync(1, 'holds\n')
    process.kill(process.pid, 'SIGSTOP')
    console.log(`aborted: ${signal.aborted}`)
    const { succeeded } = await etcd.txn({
      compare: [held],
      success: [{ put: 'data', value: 'late' }],
    })
    console.log(`written: ${succeeded}`)
  })
  .catch((error) => console.log(error.code))
await etcd.close()
