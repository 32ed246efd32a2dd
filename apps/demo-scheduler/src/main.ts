/** Starts a server and three workers, then kills the active worker to demonstrate failover. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { startServer } from '@coracle/etcd-api'

const RUNS_BEFORE_KILL = 2
const RUNS = 6

await using server = await startServer({ listen: ['127.0.0.1:0'] })
const workers = Array.from({ length: 3 }, () =>
  spawn(process.execPath, [join(import.meta.dirname, 'worker.js')], {
    env: { ...process.env, ETCDCTL_ENDPOINTS: server.addresses.join(',') },
    stdio: ['ignore', 'pipe', 'inherit'],
  }),
)

let runs = 0
for (const worker of workers)
  createInterface(worker.stdout).on('line', (line) => {
    console.log(line)
    if (worker.killed || !line.includes(' ran ')) return
    runs += 1
    if (runs === RUNS_BEFORE_KILL) {
      console.log(`kill -9 ${worker.pid}`)
      worker.kill('SIGKILL')
    }
    if (runs === RUNS) for (const each of workers) each.kill('SIGTERM')
  })

await Promise.all(workers.map((worker) => once(worker, 'close')))
if (runs < RUNS) process.exitCode = 1
