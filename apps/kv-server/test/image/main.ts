/**
 * main.ts DIRECTORY: validates the Compose file, and runs its commands in the image that build.sh
 * built in DIRECTORY. Requires root, Node 24, and mount and network namespaces of its own.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Container, Containers } from './containers.ts'

interface Service {
  readonly command: readonly string[] | null
  readonly environment: Readonly<Record<string, string>>
  readonly healthcheck: { readonly test: readonly string[] }
  readonly volumes: readonly { readonly target: string }[]
}

interface Member extends Container, AsyncDisposable {}

const COMPOSE_FILE = join(import.meta.dirname, '../../deploy/compose.yaml')
const STARTUP_MS = 120_000

const { services } = JSON.parse(
  execFileSync('docker-compose', ['-f', COMPOSE_FILE, 'config', '--format=json']).toString(),
) as { services: Record<string, Service> }
const containers = new Containers(process.argv[2] ?? '')

/** Starts a service with new volumes. */
function start(host: string, variables: Container['environment'] = {}): Member {
  const { command, environment, volumes } = services[host] as Service
  const paths = ['/dev/shm', ...volumes.map(({ target }) => target)]
  const container = {
    host,
    environment: { ...environment, ...variables },
    volumes: Object.fromEntries(paths.map((path) => [path, containers.createVolume()])),
  }
  return { ...container, ...containers.start(container, command) }
}

/** Waits for the health checks of the Compose file and of the image. */
async function waitUntilHealthy(member: Member): Promise<void> {
  const deadline = performance.now() + STARTUP_MS
  const { healthcheck } = services[member.host] as Service
  for (;;)
    try {
      for (const [, ...command] of [healthcheck.test, containers.image.Healthcheck.Test])
        await containers.exec(member, ...command)
      return
    } catch (error) {
      if (performance.now() > deadline) throw error
      await sleep(500)
    }
}

async function testCluster(variables: Container['environment']): Promise<void> {
  await using first = start('etcd1', variables)
  await using second = start('etcd2', variables)
  {
    await using third = start('etcd3', variables)
    for (const member of [first, second, third]) await waitUntilHealthy(member)
    await containers.exec(third, 'etcdctl', '--endpoints=etcd1:2379', 'put', 'key', 'value')
  }
  await using replaced = start('etcd3', variables)
  await waitUntilHealthy(replaced)
  assert.equal(await containers.exec(replaced, 'etcdctl', 'get', 'key'), 'key\nvalue\n')
  const anonymous = containers.exec(first, 'env', '-u', 'ETCDCTL_USER', 'etcdctl', 'get', 'key')
  if ('ETCD_ROOT_PASSWORD' in variables) await assert.rejects(anonymous, /user name is empty/)
  else assert.equal(await anonymous, 'key\nvalue\n')
  await testTools({ ...first, volumes: { '/var/lib/etcd': containers.createVolume() } })
}

async function testTools(job: Container): Promise<void> {
  const run = (line: string): Promise<string> => containers.exec(job, ...line.split(' '))
  assert.equal(await run('id -un'), 'node\n')
  await assert.rejects(run('touch /tmp/file'), /Read-only file system/)
  assert.match(await run('etcdctl version'), /^etcdctl version: 3\./)
  await run('etcdctl snapshot save saved.db')
  await run('etcdutl snapshot restore saved.db --data-dir restored')
  await assert.rejects(run('etcdutl defrag --data-dir restored'), /defrag is not supported/)
}

containers.connect(Object.keys(services), 'IPv4')
await testCluster({})
console.log('ok: the Compose file, over IPv4')
containers.connect(Object.keys(services), 'IPv6')
await testCluster({ ETCD_ROOT_PASSWORD: 'secret', ETCDCTL_USER: 'root:secret' })
console.log('ok: the Compose file, over IPv6 only and with a root password')
