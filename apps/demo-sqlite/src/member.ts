/** One member of the cluster: a Raft node with a SQLite database, behind an HTTP API. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import {
  adminRoutes,
  HOST,
  HttpError,
  type MemberConfig,
  printEvents,
  runUntilStopped,
  serve,
  STORAGES,
  TRANSPORTS,
} from '@coracle/demo-kit'
import { bootstrapFromState, startNode } from '@coracle/raft-core'
import { findImportWarnings } from './import-warnings.ts'
import { encodeCommand, type Outcome, Sql } from './sql.ts'
import { existingDatabase, InvalidCommandError, SqliteStateMachine } from './state-machine.ts'
import { readScript, type Script } from './statements.ts'

const config = JSON.parse(process.argv[2] ?? '') as MemberConfig & { readonly importFrom?: string }
const { id, directory, importFrom } = config
const listen = { host: HOST, port: config.raftPort }
const openStorage = () => STORAGES[config.storage](join(directory, 'raft'))
mkdirSync(directory, { recursive: true })

// The first member creates the cluster, once. The others start empty, and are added to it.
if (importFrom !== undefined) {
  for (const warning of findImportWarnings(importFrom)) console.warn(`  warning: ${warning}`)
  await using empty = openStorage()
  const address = `${listen.host}:${listen.port}`
  await bootstrapFromState(empty, {
    id,
    address,
    stateMachine: existingDatabase(importFrom, directory),
  })
}

// These resources are closed in reverse order at the end of the program.
using stateMachine = new SqliteStateMachine<Outcome, Sql>(
  join(directory, 'data.db'),
  (db) => new Sql(db),
)
await using storage = openStorage()
await using transport = TRANSPORTS[config.transport]({ id, cluster: 'demo-sqlite', listen })
await using node = await startNode({
  id,
  storage,
  transport,
  stateMachine,
  contacts: importFrom === undefined ? config.peers : [],
  // Far below the defaults, so that a short demo compacts its log and transfers snapshots.
  snapshotEntries: 50,
  keepEntries: 10,
  trace: printEvents,
})

await using _ = await serve(config.httpPort, {
  async 'POST /execute'({ body, setHeader }) {
    const { result } = await node.propose(encodeCommand(scriptOf(body)))
    if ('error' in result) throw new HttpError(400, result.error)
    setHeader('Changed-Rows', String(result.value.changes))
    return result.value.rows
  },

  async 'POST /query'({ body, signal }) {
    const script = scriptOf(body)
    await node.read({ signal })
    try {
      return stateMachine.app.query(script)
    } catch (error) {
      throw new HttpError(400, (error as Error).message)
    }
  },

  async 'GET /digest'({ signal }) {
    await node.read({ signal })
    return { digest: stateMachine.app.digest() }
  },

  ...adminRoutes(node),
})

await runUntilStopped(node)

function scriptOf(body: Buffer): Script {
  try {
    return readScript(body)
  } catch (error) {
    throw error instanceof InvalidCommandError ? new HttpError(400, error.message) : error
  }
}
