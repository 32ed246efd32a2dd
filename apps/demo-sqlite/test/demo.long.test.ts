import { join } from 'node:path'
import { INITIAL_MEMBERS, LocalCluster, MAX_MEMBERS } from '@coracle/demo-kit'
import { startProgram } from '@coracle/tooling-processes/program'
import { freePortRange } from '@coracle/tooling-test-support'
import { DatabaseSync } from '@photostructure/sqlite'
import { expect, test } from 'vitest'

/** The nightly run sets a higher number. */
const KILLS = Number(process.env['CORACLE_SQLITE_KILLS'] ?? 4)
const WRITES_PER_KILL = 80

const built = (name: string): string => join(import.meta.dirname, '../dist', name)

async function createCluster(): Promise<LocalCluster> {
  const port = await freePortRange(2 * MAX_MEMBERS)
  const flags = { storage: 'level', transport: 'tcp', port, scripted: false, help: false } as const
  return new LocalCluster(built('member.js'), flags, new AbortController().signal)
}

test.each([
  ['level', 'tcp'],
  ['memory', 'grpc'],
])('the scripted mode ends with equal databases on %s and %s', async (storage, transport) => {
  const flags = [
    `--storage=${storage}`,
    `--transport=${transport}`,
    `--port=${await freePortRange(2 * MAX_MEMBERS)}`,
  ]
  const { ended } = startProgram(process.execPath, [built('main.js'), '--scripted', ...flags])
  const { code, stdout, stderr } = await ended
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
  expect(stdout).toMatch(/n4 installed a snapshot.*n4 have the same schema and rows/s)
})

test('a file that is not a database is rejected', async () => {
  const { ended } = startProgram(process.execPath, [
    built('main.js'),
    '--database',
    built('main.js'),
  ])
  expect(await ended).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('not a readable SQLite'),
  })
})

test('/execute returns the rows as its body, and the number of changed rows in a header', async () => {
  await using cluster = await createCluster()
  const importFrom = join(cluster.directory, 'existing.db')
  {
    using db = new DatabaseSync(importFrom)
    db.exec('CREATE TABLE t (n)')
  }
  await cluster.start('n1', { importFrom })
  await cluster.findLeader()
  const body = 'INSERT INTO t VALUES (1), (2); SELECT sum(n) AS sum FROM t'
  const response = await fetch(`${cluster.url('n1')}/execute`, { method: 'POST', body })
  expect(await response.json()).toEqual([{ sum: 3 }])
  expect(response.headers.get('Changed-Rows')).toBe('2')
  const rejected = await fetch(response.url, { method: 'POST', body: '-- no statement' })
  expect(rejected.status).toBe(400)
})

test(
  'each write is applied once while members are killed',
  { timeout: 180_000 + KILLS * 30_000 },
  async () => {
    await using cluster = await createCluster()
    const importFrom = join(cluster.directory, 'existing.db')
    {
      using db = new DatabaseSync(importFrom)
      db.exec('CREATE TABLE writes (n, r); CREATE TABLE ballast AS SELECT randomblob(3e6) AS bytes')
    }
    await cluster.start('n1', { importFrom })
    for (const id of INITIAL_MEMBERS.slice(1)) await cluster.addMember(id)

    // A write is never retried, so a duplicate row would show a command that was applied twice.
    const acknowledged: number[] = []
    let sent = 0
    async function write(id: string): Promise<void> {
      const n = ++sent
      await cluster.request(id, 'POST /execute', `INSERT INTO writes VALUES (${n}, random())`)
      acknowledged.push(n)
    }
    async function writeUntil(count: number, ids: readonly string[]): Promise<void> {
      const client = async (id: string): Promise<void> => {
        while (acknowledged.length < count) await cluster.retry(() => write(id))
      }
      await Promise.all([...ids, ...ids].map(client))
    }

    for (let kill = 0; kill < KILLS; kill++) {
      const { id: leader } = await cluster.findLeader()
      const [follower = '', other = ''] = INITIAL_MEMBERS.filter((id) => id !== leader)
      const victims = [[leader], [follower], INITIAL_MEMBERS][kill % 3]!
      const inFlight = Promise.allSettled([leader, follower, other].map(write))
      await Promise.allSettled([write(other)])
      await Promise.all(victims.map((id) => cluster.kill(id)))
      await inFlight
      const start = () => Promise.all(victims.map((id) => cluster.start(id)))
      if (victims.length > 1) await start()
      await writeUntil(acknowledged.length + WRITES_PER_KILL, [...cluster.processes.keys()])
      if (victims.length > 1) continue
      // Kill the member again, at a varying point of its snapshot transfer or restore.
      await start()
      await writeUntil(acknowledged.length + 3 * (kill % 20), [other])
      await cluster.kill(victims[0]!)
      await start()
    }

    const digests = new Set<string>()
    for (const id of INITIAL_MEMBERS)
      digests.add(await cluster.retry(() => cluster.request(id, 'GET /digest')))
    const sql = 'SELECT json_group_array(n) AS list FROM writes'
    const [{ list }] = JSON.parse(
      await cluster.retry(() => cluster.request('n1', 'POST /query', sql)),
    )
    const applied = JSON.parse(list) as number[]
    const distinct = new Set(applied)
    expect(acknowledged.filter((n) => !distinct.has(n))).toEqual([])
    expect(applied).toHaveLength(distinct.size)
    expect(digests.size).toBe(1)
  },
)
