/**
 * An embedded member that accepts the server's flags. Its main thread blocks while the file
 * `DATA-DIR.blocked` exists. Its disk is full while `DATA-DIR.full` exists, and hangs while
 * `DATA-DIR.hung` exists. SIGUSR2 writes `DATA-DIR.backup`.
 */
import { existsSync } from 'node:fs'
import { rename, writeFile } from 'node:fs/promises'
import { startEmbedded } from '@coracle/embedded'
import { addresses, exitWithParent, fail, flags, log, logSnapshots } from '../service-support.ts'

const POLL_MS = 20

const location = String(flags['data-dir'])

process.env['FAULTY_DISK'] = location
exitWithParent()
const never = new Int32Array(new SharedArrayBuffer(4))
setInterval(() => {
  while (existsSync(`${location}.blocked`)) Atomics.wait(never, 0, 0, POLL_MS)
}, POLL_MS).unref()

const { member } = await startEmbedded({
  location,
  workerThread: flags['worker-thread'] === 'true',
  address: addresses('initial-advertise-peer-urls').join(),
  listen: addresses('listen-peer-urls').join(),
  listenClients: addresses('advertise-client-urls'),
  founders: addresses('initial-cluster'),
  // The proxies identify members by their plaintext handshakes.
  insecure: true,
  leaderPriority: Number(flags['leader-priority'] ?? 1),
  snapshotEntries: Number(flags['snapshot-count']),
  keepEntries: Number(flags['snapshot-catchup-entries']),
  autoCompaction: null,
  log: ({ message, level, type }) => log(message, { level, type }),
  trace: logSnapshots,
})
process.once('SIGTERM', () => {
  member.close().catch(fail)
})
process.on('SIGUSR2', () => {
  backUp().catch(fail)
})
log('ready to serve client requests')
const failure = await member.stopped
if (failure !== null) fail(failure)

async function backUp(): Promise<void> {
  await writeFile(`${location}.partial`, member.backup())
  await rename(`${location}.partial`, `${location}.backup`)
}
