/**
 * Runs in a temporary project for option-names.long.test.ts. Passes an unknown name in each object of
 * objects.json, and lists the problems in problems.txt. If a new function fails here before it checks
 * its options, add its required arguments to `ARGUMENTS`.
 */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'

const load = (module) => import(`@coracle/${module}`)
const { memoryStateDisk } = await load('raft-core')
const { kvStateMachine } = await load('kv-state-machine')
const { memoryStorage } = await load('storage-memory')
const { sharedLevelStorage } = await load('storage-level')
const { memoryNetwork } = await load('transport-memory')
const { defineMachine } = await load('replica')
const { table, queue } = await load('tables')
const server = await (await load('etcd-api')).startServer({ listen: ['127.0.0.1:0'] })
const { client } = server

const peer = { id: 'a', address: '' }
const pem = { key: readFileSync('key'), cert: readFileSync('cert'), ca: readFileSync('cert') }
const directory = () => mkdtempSync('./data-')
const located = () => ({ location: directory() })
const transport = () => memoryNetwork().transport('a')
const stateful = () => ({ stateMachine: kvStateMachine() })
const node = () => [
  { id: 'a', membership: [peer], storage: memoryStorage(), transport: transport(), ...stateful() },
]
const network = () => [
  { id: 'a', cluster: 'test', listen: { host: '127.0.0.1', port: 0 }, tls: { ...pem } },
]
const machine = () => defineMachine({ initial: () => ({}), commands: {} })
const archive = { from: directory() }
const task = () => {
  throw new Error('the task has run')
}
async function* noChunks() {}

/** By function or method. Other arguments before the options are a string. */
const ARGUMENTS = {
  startNode: node,
  startKvStore: node,
  tcpTransport: network,
  grpcTransport: network,
  startGroupHost: () => [
    {
      id: 'a',
      peers: [peer],
      transport: transport(),
      disk: sharedLevelStorage(located()),
      start: task,
    },
  ],
  sharedTransport: () => [transport()],
  runWhileLeader: async () => [await create('raft-core', 'startNode'), task],
  copyStorage: () => [memoryStorage(), memoryStorage()],
  recoverCluster: () => [memoryStorage()],
  bootstrapFromState: () => [memoryStorage()],
  restoreNode: () => [memoryStorage(), noChunks()],
  restoreKvStore: () => [memoryStorage(), noChunks()],
  durableKvStateMachine: () => [memoryStateDisk().open()],
  levelStorage: () => [located()],
  sharedLevelStorage: () => [located()],
  fileStorage: () => [located()],
  fileStateFiles: () => [located()],
  startMember: () => [{ ...located(), ...stateful() }],
  saveBackup: async () => [await create('cluster', 'startMember'), `${directory()}/backup`],
  restoreBackup: async () => [(await create('replica', 'startReplica')).backup()],
  startEmbedded: () => [located()],
  recoverEmbedded: () => [located()],
  restoreEmbedded: async () => [
    (await create('embedded', 'startEmbedded')).member.backup(),
    located(),
  ],
  restoreEmbeddedAt: () => [{ ...located(), ...archive }],
  startReplica: () => [machine(), located()],
  testReplicas: () => [machine()],
  etcdServer: () => [{ listen: ['127.0.0.1:0'] }],
  etcdClient: () => [{ endpoints: server.addresses }],
  grpcServer: () => [{ services: {} }],
  coordination: () => [client],
  observeLeader: () => [client],
  register: () => [client],
  database: () => [client, { prefix: 'db/', tables: { a: table(), jobs: queue() } }],
  startBackup: () => [client, { to: archive.from }],
  requestFullBackup: () => [client],
  openBackup: () => [{ ...archive }],
  planPutBack: async () => [client, await create('backup', 'openBackup'), { prefix: 'a' }],
  'startMember.lead': () => [task],
  'startReplica.lead': () => [task],
  'startReplica.watch': () => [task],
  'startKvStore.lease': () => [60],
  'startGroupHost.restore': () => ['a', noChunks()],
  'coordination.lock': () => ['a', {}, task],
  'coordination.tryLock': () => ['a', {}, task],
  'coordination.lead': () => ['a', {}, task],
  'coordination.schedule': () => ['a', {}, task],
  'database.transaction': () => [task],
  'database.checkIndex': () => ['a.b'],
  'database.dropIndex': () => ['a.b'],
  'database.importRows': () => ['a', noChunks()],
  'database.read': () => [task],
  'database.watch': () => [task],
  'database.work': () => ['jobs', task],
  'database.each': () => ['a', {}, task],
}

/** The required properties of nested objects. */
const NESTED = {
  tls: pem,
  tlsFiles: { key: 'key', cert: 'cert', ca: 'cert' },
  mixed: { listen: 'tls' },
  autoCompaction: { mode: 'revision', retention: 10 },
  backup: { to: directory() },
}

const instances = new Map()

async function create(module, name) {
  if (!instances.has(name))
    instances.set(name, await (await load(module))[name](...((await ARGUMENTS[name]?.()) ?? [])))
  return instances.get(name)
}

/** Returns the warnings and the error of a call whose object has additional properties. */
async function call({ module, calls, path }, extra) {
  const owner = await (calls.length === 1 ? load(module) : create(module, calls[0]))
  const args = (await ARGUMENTS[calls.join('.')]?.()) ?? []
  while (args.length < Number(path[0])) args.push('a')
  const object = path.reduce((parent, name) => (parent[name] ??= { ...NESTED[name] }), args)
  Object.assign(object, { ...extra, ...object })
  // A member uses TLS only if it has an address. This one is taken, so the member fails at once.
  if (args[path[0]].location && path[1]?.startsWith('tls'))
    Object.assign(args[path[0]], { address: server.addresses[0], founders: server.addresses })
  const warnings = []
  process.emitWarning = console.error = (message) => warnings.push(String(message))
  try {
    const result = await owner[calls.at(-1)](...args)
    if (warnings.length === 0) await result?.[Symbol.asyncIterator]?.().next()
    await result?.close?.()
    return { warnings }
  } catch (error) {
    return { warnings, error: String(error) }
  } finally {
    if (calls[1] === 'leave' || calls[1] === 'close') instances.delete(calls[0])
  }
}

await (await create('backup', 'startBackup')).saved()
const problems = []
for (const [at, object] of JSON.parse(readFileSync('objects.json', 'utf8')).entries()) {
  const typo = `typo${at}`
  const { warnings, error } = await call(object, { [typo]: true })
  const reports = [...warnings, error].filter((text) => text?.includes(typo))
  if (reports.length !== 1) problems.push(`${object.title}: ${reports.length} reports (${error})`)
  if (warnings.length === 0) continue
  // Unlike undefined, null counts as given.
  const declared = await call(object, Object.fromEntries(object.names.map((name) => [name, null])))
  problems.push(...declared.warnings.filter((text) => text.includes('unknown option')))
}
writeFileSync('problems.txt', problems.join('\n'))
process.exit(0)
