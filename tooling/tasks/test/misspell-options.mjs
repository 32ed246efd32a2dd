/**
 * Runs in a temporary project for option-names.long.test.ts. Passes an unknown name in each object of
 * objects.json, and lists the problems in problems.txt. If a new function fails here before it checks
 * its options, add its required arguments to `ARGUMENTS`.
 */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'

const load = (module) => import(`@coracle/${module}`)
const { memoryStateDisk } = await load('raft-core')
const { kvStateMachine } = await load('kv-state-machine')
const { memoryStorage } = await load('storage-memory')
const { sharedLevelStorage } = await load('storage-level')
const { memoryNetwork } = await load('transport-memory')
const { defineMachine } = await load('replica')
const { register } = await load('linearizability')
const { table, queue } = await load('tables')
const server = await (await load('etcd-api')).startServer({ listen: ['127.0.0.1:0'] })
const { client } = server

const peer = () => ({ id: 'a', address: '' })
const pem = { key: readFileSync('key'), cert: readFileSync('cert'), ca: readFileSync('cert') }
const directory = () => mkdtempSync('./data-')
const located = () => ({ location: directory() })
const transport = () => memoryNetwork().transport('a')
const stateful = () => ({ stateMachine: kvStateMachine() })
const node = () => [
  {
    id: 'a',
    membership: [peer()],
    storage: memoryStorage(),
    transport: transport(),
    ...stateful(),
  },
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

/** By function or method. `*` stands for any owner. Other arguments before the options are a string. */
const ARGUMENTS = {
  startNode: node,
  startKvStore: node,
  tcpTransport: network,
  grpcTransport: network,
  startGroupHost: () => [
    {
      id: 'a',
      peers: [peer()],
      transport: transport(),
      disk: sharedLevelStorage(located()),
      start: task,
    },
  ],
  sharedTransport: () => [transport(), { id: 'a' }],
  runWhileLeader: async () => [await create('raft-core', ['startNode']), task],
  copyStorage: () => [memoryStorage(), memoryStorage()],
  recoverCluster: () => [memoryStorage(), { id: 'a' }],
  bootstrapFromState: () => [memoryStorage()],
  restoreNode: () => [memoryStorage(), noChunks()],
  restoreKvStore: () => [memoryStorage(), noChunks()],
  durableKvStateMachine: () => [memoryStateDisk().open()],
  levelStorage: () => [located()],
  sharedLevelStorage: () => [located()],
  fileStorage: () => [located()],
  fileStateFiles: () => [located()],
  startMember: () => [{ ...located(), ...stateful() }],
  saveBackup: async () => [await create('cluster', ['startMember']), `${directory()}/backup`],
  restoreBackup: async () => [(await create('replica', ['startReplica'])).backup()],
  startEmbedded: () => [located()],
  recoverEmbedded: () => [located()],
  restoreEmbedded: async () => [
    (await create('embedded', ['startEmbedded'])).member.backup(),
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
  planPutBack: async () => [client, await create('backup', ['openBackup']), { prefix: 'a' }],
  defineMachine: () => [{ initial: () => ({}), commands: {} }],
  simulate: () => [{ seed: 1 }],
  checkLinearizability: () => [register(), []],
  openBolt: () => [() => {}],
  checkBolt: () => [() => {}],
  salvageKvState: () => [memoryStateDisk().open()],
  checkTxn: () => [{ compare: [], success: [], failure: [] }],
  '*.lead': () => [task],
  '*.propose': () => [Uint8Array.of(1)],
  '*.changeMembership': () => [[]],
  '*.addMember': () => [peer()],
  '*.replaceMember': () => [{ old: 'a', replacement: { id: 'b', address: 'b' } }],
  '*.reconfigure': () => [{}],
  '*.lease': () => [60],
  '*.leases.grant': () => [60],
  '*.leases.renew': () => [1n],
  '*.leases.revoke': () => [1n],
  '*.leases.get': () => [1n],
  '*.compact': () => [1],
  '*.reached': () => [1],
  '*.txn': () => [{}],
  'startKvStore.add': () => ['a', 1],
  'etcdClient.moveLeader': () => [1n],
  '*.members.add': () => [['http://127.0.0.1:1']],
  '*.members.promote': () => [1n],
  '*.members.update': () => [1n, []],
  '*.members.remove': () => [1n],
  '*.users.add': () => [{ name: 'a', password: 'a' }],
  '*.users.changePassword': () => [{ name: 'a', password: 'a' }],
  '*.users.grantRole': () => [{ user: 'a', role: 'a' }],
  '*.users.revokeRole': () => [{ user: 'a', role: 'a' }],
  '*.grantPermission': () => ['a', { keys: 'a', access: 'read' }],
  '*.revokePermission': () => ['a', { keys: 'a' }],
  '*.disarm': () => [{ memberId: 1n, type: 'NOSPACE' }],
  '*.raw.call': () => ['etcdserverpb.Maintenance/Status', {}],
  '*.raw.stream': () => ['etcdserverpb.Maintenance/Snapshot', {}],
  '*.raw.open': () => ['etcdserverpb.Watch/Watch'],
  'startGroupHost.move': () => ['a', { to: 'a' }],
  '*.upgrade': () => [machine()],
  '*.mirror': () => ['a'],
  readBackup: () => [machine(), noChunks()],
  'startReplica.read': () => [task],
  'startReplica.watch': () => [task],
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
  backup: { to: directory() },
}

const instances = new Map()

/** Follows `calls` from a module, and returns the last result or property. */
async function create(module, calls, ownerOptions) {
  if (calls.length === 0) return await load(module)
  const key = JSON.stringify([calls, ownerOptions])
  if (!instances.has(key)) {
    const owner = await create(module, calls.slice(0, -1), ownerOptions)
    const name = calls.at(-1)
    const args = await argumentsOf(calls)
    if (calls.length === 1 && ownerOptions) Object.assign(args[0], ownerOptions)
    instances.set(key, typeof owner[name] === 'function' ? await owner[name](...args) : owner[name])
  }
  return instances.get(key)
}

async function argumentsOf(calls) {
  const make = calls.map((_, at) => ARGUMENTS[(at ? '*.' : '') + calls.slice(at).join('.')])
  return (await make.find(Boolean)?.()) ?? []
}

/** Returns the error of a call whose object has additional properties. */
async function call({ module, calls, path, samples, ownerOptions }, extra) {
  const owner = await create(module, calls.slice(0, -1), ownerOptions)
  const args = await argumentsOf(calls)
  while (args.length < Number(path[0])) args.push('a')
  const object = path.reduce((parent, name, at) => {
    const sample = Object.assign(structuredClone(samples[at]), NESTED[name])
    const hasOtherShape = Array.isArray(sample) !== Array.isArray(parent[name])
    if (typeof parent[name] !== 'object' || hasOtherShape) parent[name] = sample
    return parent[name]
  }, args)
  Object.assign(object, { ...extra, ...object })
  // A member uses TLS only if it has an address. This one is taken, so the member fails at once.
  if (args[path[0]].location && path[1]?.startsWith('tls'))
    Object.assign(args[path[0]], { address: server.addresses[0], founders: server.addresses })
  const use = async () => {
    const result = await owner[calls.at(-1)](...args)
    await result?.[Symbol.asyncIterator]?.().next()
    await result?.close?.()
    return 'no error'
  }
  return await Promise.race([use().catch(String), setTimeout(10_000, 'no result')])
}

await (await create('backup', ['startBackup'])).saved()
const problems = []
for (const object of JSON.parse(readFileSync('objects.json', 'utf8'))) {
  const error = await call(object, { typo: true }).catch(String)
  if (!/^TypeError: .*unknown (?:option|property) typo: \w/.test(error)) {
    problems.push(`${object.title}: ${error}`)
    continue
  }
  // Unlike undefined, null counts as given. The check reports the first unknown name.
  const declared = Object.fromEntries(object.names.map((name) => [name, null]))
  const other = await call(object, { ...declared, typo: true })
  if (/unknown (?:option|property) (?!typo)/.test(other)) problems.push(`${object.title}: ${other}`)
}
writeFileSync('problems.txt', problems.join('\n'))
process.exit(0)
