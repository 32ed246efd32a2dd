/** Launches three members. The database itself is in member.ts. */
import { join, resolve } from 'node:path'
import {
  CURL,
  type Flags,
  INITIAL_MEMBERS,
  KILL,
  launch,
  type LocalCluster,
  supervise,
} from '@coracle/demo-kit'
import { DatabaseSync } from '@photostructure/sqlite'
import { runScripted } from './scripted.ts'

await launch({
  name: 'sqlite',
  scripted: 'kill the leader, add a member and compare the databases',
  files: { database: 'a SQLite database to import; it is only read (default: a small sample)' },
  member: join(import.meta.dirname, 'member.js'),
  async run(cluster) {
    const { database, scripted } = cluster.flags as Flags & { readonly database?: string }
    const importFrom = database === undefined ? createSample(cluster) : checkDatabase(database)
    await cluster.start('n1', { importFrom })
    console.log(`  n1 imported ${importFrom}`)
    for (const id of INITIAL_MEMBERS.slice(1)) await cluster.addMember(id)
    await (scripted ? runScripted : runInteractive)(cluster)
  },
})

function createSample({ directory }: LocalCluster): string {
  const path = join(directory, 'sample.db')
  using db = new DatabaseSync(path)
  db.exec(`
    CREATE TABLE planets (name TEXT PRIMARY KEY, moons INTEGER NOT NULL);
    INSERT INTO planets VALUES ('Mercury', 0), ('Venus', 0), ('Earth', 1), ('Mars', 2);
  `)
  return path
}

function checkDatabase(name: string): string {
  // The script runs in the root of the workspace, not where it was called.
  const path = resolve(process.env['INIT_CWD'] ?? '', name)
  try {
    using db = new DatabaseSync(path, { readOnly: true })
    db.exec('SELECT count(*) FROM sqlite_schema')
    return path
  } catch (cause) {
    throw new Error(`${path} is not a readable SQLite database: ${String(cause)}`, { cause })
  }
}

async function runInteractive(cluster: LocalCluster): Promise<void> {
  const { id: leader } = await cluster.findLeader()
  const [first, second] = INITIAL_MEMBERS.filter((id) => id !== leader).map((id) => cluster.url(id))
  console.log(`
In another terminal, write through one follower and read from the other:
  ${CURL} ${first}/execute -d 'CREATE TABLE dice (roll, at DEFAULT CURRENT_TIMESTAMP)'
  ${CURL} ${first}/execute -d 'INSERT INTO dice (roll) VALUES (1 + abs(random() % 6)) RETURNING *'
  ${CURL} ${second}/query -d 'SELECT * FROM dice'

Crash the leader, and list the tables:
  ${KILL} ${cluster.processes.get(leader)?.pid}
  ${CURL} ${first}/query -d 'SELECT name FROM sqlite_schema'

Press Ctrl-C to stop the cluster and delete its data.`)
  await Promise.all(INITIAL_MEMBERS.map((id) => supervise(cluster, id)))
}
