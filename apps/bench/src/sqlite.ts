/** Shows that the cost of running the SQLite demo does not depend on the size of its database. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { LocalCluster, MAX_MEMBERS } from '@coracle/demo-kit'
import { freePortRange } from '@coracle/tooling-test-support'
import { DatabaseSync } from '@photostructure/sqlite'
import { memoryOf, writtenBytesOf } from './etcd/usage.ts'
import type { Row } from './report.ts'
import { median } from './statistics.ts'

const MEMBER = fileURLToPath(import.meta.resolve('@coracle/demo-sqlite/member'))
const SIZES = { '100 MB': 100_000, '1 GB': 1_000_000 }
/** The demo compacts its log every 50 entries. */
const WRITES = 1_000
const RESTARTS = 5

const METRICS = {
  writtenKb: ['bytes written per update of a 1 kB row', 'kB'],
  restartMs: ['from SIGKILL to the first query', 'ms'],
  transferS: ['adding a member', 's'],
  senderMib: ['peak memory of the sender', 'MiB'],
  receiverMib: ['peak memory of the receiver', 'MiB'],
} as const

type Metrics = Record<keyof typeof METRICS, number>

export async function* benchSqlite(progress: (what: string) => void): AsyncGenerator<Row> {
  const results: [string, Metrics][] = []
  for (const [name, rows] of Object.entries(SIZES)) {
    progress(`a database of ${name}`)
    results.push([name, await measure(rows)])
  }
  for (const [metric, [what, unit]] of Object.entries(METRICS)) {
    const samples = results.map(([name, metrics]) => [name, [metrics[metric as keyof Metrics]]])
    yield { what, unit, samples: Object.fromEntries(samples) }
  }
}

async function measure(rows: number): Promise<Metrics> {
  const port = await freePortRange(2 * MAX_MEMBERS)
  const flags = { storage: 'file', transport: 'tcp', port, scripted: false, help: false } as const
  await using cluster = new LocalCluster(MEMBER, flags, new AbortController().signal)
  const pidOf = (id: string): number => cluster.processes.get(id)?.pid ?? 0
  const send = (route: string, sql: string): Promise<string> =>
    cluster.retry(() => cluster.request('n1', route, sql))
  await cluster.start('n1', { importFrom: createDatabase(cluster.directory, rows) })

  const update = (n: number): Promise<string> =>
    send(
      'POST /execute',
      `UPDATE t SET value = randomblob(990) WHERE id = ${1 + ((n * 7_919) % rows)}`,
    )
  const bytesBefore = await writtenBytesOf(pidOf('n1'))
  for (let n = 0; n < WRITES; n++) await update(n)
  const writtenKb = ((await writtenBytesOf(pidOf('n1'))) - bytesBefore) / WRITES / 1_000

  const restarts: number[] = []
  for (let n = 0; n < RESTARTS; n++) {
    await update(n)
    const killedAt = performance.now()
    await cluster.kill('n1')
    await cluster.start('n1')
    await send('POST /query', 'SELECT id FROM t LIMIT 1')
    restarts.push(performance.now() - killedAt)
  }

  const addedAt = performance.now()
  await cluster.addMember('n2')
  await cluster.retry(() => cluster.request('n2', 'POST /query', 'SELECT id FROM t LIMIT 1'))
  return {
    writtenKb,
    restartMs: median(restarts),
    transferS: (performance.now() - addedAt) / 1_000,
    senderMib: (await memoryOf(pidOf('n1'), 'VmHWM')) / 2 ** 20,
    receiverMib: (await memoryOf(pidOf('n2'), 'VmHWM')) / 2 ** 20,
  }
}

function createDatabase(directory: string, rows: number): string {
  const path = join(directory, 'existing.db')
  using db = new DatabaseSync(path)
  db.exec(`
    CREATE TABLE t (id INTEGER PRIMARY KEY, value);
    WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids LIMIT ${rows})
    INSERT INTO t SELECT id, randomblob(990) FROM ids;
  `)
  return path
}
