import { BACKUP_MEMORY_BENCHES } from './backup-memory.ts'
import { benchAdapters } from './adapters.ts'
import { benchBackup } from './backup.ts'
import { benchClient } from './client.ts'
import { benchAudit } from './etcd/audit.ts'
import {
  benchCapacity,
  benchCleaning,
  benchEtcd,
  benchFailover,
  benchObjects,
  benchScale,
} from './etcd/bench.ts'
import { FEATURES_BENCHES } from './features/bench.ts'
import { benchBusyGroups } from './groups/busy.ts'
import { benchIdleGroups } from './groups/idle.ts'
import { benchRollingRestart } from './groups/rolling.ts'
import { benchStoredGroups } from './groups/stored.ts'
import { benchGrowingLog } from './growing-log.ts'
import { benchInProcess } from './in-process.ts'
import { benchLibraries } from './libraries.ts'
import { line, markdown } from './markdown.ts'
import { benchOpenraft } from './openraft.ts'
import { benchProtocol } from './protocol.ts'
import { benchReplica } from './replica/bench.ts'
import { useScratchDirectory } from './scratch.ts'
import { benchSimulation } from './simulation.ts'
import { benchSqlite } from './sqlite.ts'
import { benchCounter, benchStore } from './store.ts'
import { TABLES_BENCHES } from './tables/bench.ts'
import { type Bench, machine, type Row } from './report.ts'
import { saveResults } from './saved-results.ts'
import { WAN_BENCHES } from './wan/bench.ts'

const BENCHES: Readonly<Record<string, Bench>> = {
  protocol: benchProtocol,
  log: benchGrowingLog,
  node: benchInProcess,
  openraft: benchOpenraft,
  store: benchStore,
  counter: benchCounter,
  ...FEATURES_BENCHES,
  libraries: benchLibraries,
  'groups:busy': benchBusyGroups,
  'groups:idle': benchIdleGroups,
  'groups:rolling': benchRollingRestart,
  'groups:stored': benchStoredGroups,
  adapters: benchAdapters,
  sqlite: benchSqlite,
  replica: benchReplica,
  simulation: benchSimulation,
  client: benchClient,
  etcd: benchEtcd,
  objects: benchObjects,
  failover: benchFailover,
  capacity: benchCapacity,
  scale: benchScale,
  cleaning: benchCleaning,
  backup: benchBackup,
  ...BACKUP_MEMORY_BENCHES,
  audit: benchAudit,
  ...TABLES_BENCHES,
  ...WAN_BENCHES,
}

/** A prefix such as `tables` or `wan:80ms` selects all benchmarks in that group. */
const chosen = process.argv.slice(2).flatMap((name) => {
  const parts = Object.keys(BENCHES).filter((each) => each.startsWith(`${name}:`))
  return parts.length > 0 && !(name in BENCHES) ? parts : name
})
const unknown = chosen.find((name) => !(name in BENCHES))
if (unknown !== undefined) {
  console.error(`unknown benchmark ${unknown}: choose from ${Object.keys(BENCHES).join(', ')}`)
  process.exit(2)
}

const progress = (what: string): void => {
  process.stderr.write(`… ${what}\n`)
}
useScratchDirectory()
const output = process.env['CORACLE_BENCH_OUTPUT']
const all: Row[] = []
for (const [name, bench] of Object.entries(BENCHES)) {
  // Skip `objects` by default, because the `etcd` benchmark includes it.
  if (chosen.length > 0 ? !chosen.includes(name) : name === 'objects') continue
  const rows: Row[] = []
  for await (const row of await bench(progress)) {
    progress(line(row))
    rows.push(row)
    // Save after every row, so that an interrupted run keeps its results.
    if (output) await saveResults(output, name, { machine: machine(), rows })
  }
  all.push(...rows)
}
console.log(`${machine()}\n\n${markdown(all)}`)
