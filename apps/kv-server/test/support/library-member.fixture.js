// Runs a library with default options behind the server's flags and a few of its HTTP routes, so that
// a test can treat all products alike. The first argument names the library.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { parseArgs } from 'node:util'
import { durableKvStateMachine, startKvStore } from '@coracle/kv-state-machine'
import { formatMetrics } from '@coracle/raft-core'
import { fileStateFiles } from '@coracle/storage-file'

const { values: flags, positionals } = parseArgs({ strict: false })
const { name: id, 'data-dir': location, 'worker-thread': workerThread } = flags
const { host: address, hostname: host, port } = new URL(flags['listen-peer-urls'])
const membership = flags['initial-cluster'].split(',').map((each) => {
  const [name, url] = each.split('=')
  return { id: name, address: new URL(url).host }
})
const tls = {
  cert: readFileSync(flags['peer-cert-file']),
  key: readFileSync(flags['peer-key-file']),
  ca: readFileSync(flags['peer-trusted-ca-file']),
}
const founders = membership.map((each) => each.address)
const clusterOptions = { address, founders, tls, workerThread }
const openState = () => durableKvStateMachine(fileStateFiles({ location: `${location}/state` }))

const LIBRARIES = {
  async readme() {
    const { levelStorage } = await import('@coracle/storage-level')
    const { tcpTransport } = await import('@coracle/transport-tcp')
    const storage = levelStorage({ location: `${location}/raft` })
    const listen = { host, port: Number(port) }
    const transport = tcpTransport({ id, cluster: 'example', listen, tls })
    const onDisk = flags['store-on-disk'] && { stateMachine: openState() }
    const kv = await startKvStore({ id, membership, storage, transport, ...onDisk })
    const metrics = () => formatMetrics(kv.metrics())
    const isHealthy = () => !/^coracle_kv_corrupted 1$/m.test(metrics())
    return { kv, node: kv.node, metrics, isHealthy }
  },
  async cluster() {
    const { startMember, toMetrics } = await import('@coracle/cluster')
    const kv = await startKvStore({
      stateMachine: openState(),
      cluster: (parts) =>
        startMember({ ...parts, ...clusterOptions, location: `${location}/raft` }),
    })
    const metrics = () => formatMetrics(toMetrics(kv.member.health()))
    return { kv, node: kv.node, metrics, isHealthy: () => kv.member.health().isReady }
  },
  async embedded() {
    const { startEmbedded } = await import('@coracle/embedded')
    const { client, member, metrics } = await startEmbedded({ ...clusterOptions, location })
    return { kv: client, node: member.node, metrics, isHealthy: () => member.health().isReady }
  },
}

const { kv, node, metrics, isHealthy } = await LIBRARIES[positionals[0]]()
const ROUTES = {
  '/v3/kv/put': ({ key, value }) => kv.put(atob(key), atob(value)).then(() => ''),
  '/v3/kv/range': ({ key }) => kv.get(atob(key)).then(() => ''),
  '/v3/maintenance/defragment': () => node.snapshot().then(() => ''),
  '/health': () => JSON.stringify({ health: String(isHealthy()) }),
  '/metrics': metrics,
}

createServer(async (request, response) => {
  try {
    response.end(await ROUTES[request.url](request.method === 'POST' && (await json(request))))
  } catch (error) {
    response.writeHead(500).end(String(error))
  }
}).listen(new URL(flags['listen-client-urls']).port, host, () =>
  process.stderr.write('ready to serve client requests\n'),
)
process.on('disconnect', () => process.exit())
