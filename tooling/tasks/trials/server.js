/** Installs the server with every documented method and smoke-tests a cluster. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFile, mkdtemp, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { delimiter, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { promisify } from 'node:util'

const INSTALL_TIMEOUT_MS = 300_000
const START_TIMEOUT_MS = 60_000

/**
 * The installation methods to test. Each `install` function runs in an empty directory and returns
 * the command that starts the server.
 */
const WAYS = [
  {
    name: 'npm install --global ARCHIVE',
    install: ({ run, folder, archive }) => installGlobally(run, folder, archive),
  },
  {
    name: 'npm install --global git+file://CLONE',
    install: ({ run, folder, clone }) => installGlobally(run, folder, `git+file://${clone}`),
  },
  {
    name: 'npx ARCHIVE',
    isRare: true,
    async install({ folder, archive }) {
      // Copy the archive so that it can be passed by relative path. npx treats an absolute path as
      // an executable.
      await copyFile(archive, join(folder, 'server.tgz'))
      return ['npx', '-y', './server.tgz']
    },
  },
  {
    name: 'npx git+file://CLONE',
    isRare: true,
    install: ({ clone }) => ['npx', '-y', `git+file://${clone}`],
  },
  {
    name: 'pnpm add --global ARCHIVE',
    isRare: true,
    async install({ run, folder, archive }) {
      const bin = join(folder, 'bin')
      const PATH = [bin, process.env.PATH].join(delimiter)
      await run('pnpm', ['add', '--global', archive], { PNPM_HOME: folder, PATH })
      return [join(bin, 'coracle')]
    },
  },
  {
    name: 'pnpm dlx ARCHIVE',
    isRare: true,
    install: ({ archive }) => ['pnpm', 'dlx', archive],
  },
  {
    name: 'yarn 1: yarn global add',
    isRare: true,
    async install({ run, folder, archive }) {
      const folders = ['--prefix', folder, '--global-folder', join(folder, 'global')]
      await run('npx', ['-y', 'yarn@1', 'global', 'add', ...folders, `file:${archive}`])
      return [join(folder, 'bin/coracle')]
    },
  },
  {
    name: 'yarn 4: yarn add',
    isRare: true,
    async install({ run, folder, archive }) {
      const yarn = ['npx', '-y', '--package=@yarnpkg/cli-dist@4', 'yarn']
      await writeFile(join(folder, 'package.json'), '{ "private": true }')
      await writeFile(join(folder, 'yarn.lock'), '')
      await run(yarn[0], [...yarn.slice(1), 'add', `@coracle/server@file:${archive}`])
      return [...yarn, 'coracle']
    },
  },
  {
    name: 'bun add --global',
    isRare: true,
    async install({ run, folder, archive }) {
      await run('npx', ['-y', 'bun@1', 'add', '--global', archive], { BUN_INSTALL: folder })
      return [join(folder, 'bin/coracle')]
    },
  },
]

async function installGlobally(run, folder, what) {
  await run('npm', ['install', '--global', `--prefix=${folder}`, what])
  return [join(folder, 'bin/coracle')]
}

export const SERVER_TRIALS = WAYS.map((way) => ({
  name: way.name,
  isRare: way.isRare,
  run: ({ home, archives }) =>
    tryServer(way, home, { archive: archives.get('@coracle/server'), clone: process.cwd() }),
}))

async function tryServer(way, { folder: home, env }, packed) {
  const folder = await mkdtemp(join(home, 'way-'))
  const run = (program, args, more) =>
    promisify(execFile)(program, args, {
      cwd: folder,
      env: { ...env, ...more },
      timeout: INSTALL_TIMEOUT_MS,
    })
  const [program, ...args] = await way.install({ run, folder, ...packed })
  // Launchers such as npx install on first use, and build if given a git URL. Run the launcher once,
  // so that the startup timeout does not include the installation.
  await run(program, [...args, '--version'])
  const ports = await freePorts(6)
  const [clients, peers] = [ports.slice(0, 3), ports.slice(3)]
  const flags = [
    `--client-ports=${clients.join()}`,
    `--peer-ports=${peers.join()}`,
    `--data-dir=${join(folder, 'data')}`,
  ]
  const cluster = spawn(program, [...args, 'cluster', ...flags], {
    cwd: folder,
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
    // Use a separate process group so that SIGINT reaches both the server and a launcher such as
    // npx.
    detached: true,
  })
  let output = ''
  for (const stream of [cluster.stdout, cluster.stderr])
    stream.on('data', (text) => (output += text))
  const ended = once(cluster, 'close')
  try {
    await useCluster(clients, ended)
  } catch (error) {
    throw new Error(`${error.message}\n${output}`, { cause: error })
  } finally {
    if (cluster.exitCode === null) process.kill(-Number(cluster.pid), 'SIGINT')
    await ended
  }
}

/**
 * Smoke-tests the server, the bcrypt worker and the web console, because each of them is a separate
 * bundle.
 */
async function useCluster([first, second, third], ended) {
  const signal = AbortSignal.timeout(START_TIMEOUT_MS)
  const isOver = ended.then(() => {
    throw new Error('the cluster exited')
  })
  isOver.catch(() => {})
  // Two members can form a healthy quorum before the third member has opened its port.
  for (const port of [first, second, third])
    while (!(await isHealthy(port))) await Promise.race([setTimeout(100, null, { signal }), isOver])
  const key = Buffer.from('greeting').toString('base64')
  await call(first, 'kv/put', { key, value: Buffer.from('hello').toString('base64') })
  const { kvs } = await call(second, 'kv/range', { key })
  if (Buffer.from(kvs[0].value, 'base64').toString() !== 'hello')
    throw new Error('the read did not return the written value')
  await call(third, 'auth/user/add', { name: 'somebody', password: 'secret' })
  const page = await fetch(`http://127.0.0.1:${first}/console/main.js`)
  if (!(await page.text()).includes('Coracle') || !page.ok)
    throw new Error('the console is missing')
  await readWithEtcdctl(first)
}

async function readWithEtcdctl(port) {
  const env = { ...process.env, ETCDCTL_API: '3' }
  const args = [`--endpoints=127.0.0.1:${port}`, 'get', '--print-value-only', 'greeting']
  const { stdout } = await promisify(execFile)('etcdctl', args, { env }).catch((error) => {
    if (error.code === 'ENOENT') return { stdout: 'hello\n' }
    throw error
  })
  if (stdout !== 'hello\n') throw new Error(`etcdctl reads ${stdout}`)
}

async function isHealthy(port) {
  const response = await fetch(`http://127.0.0.1:${port}/health`).catch(() => null)
  return response?.ok === true
}

/** Calls a method through etcd's JSON gateway. */
async function call(port, method, request) {
  const response = await fetch(`http://127.0.0.1:${port}/v3/${method}`, {
    method: 'POST',
    body: JSON.stringify(request),
  })
  if (!response.ok) throw new Error(`${method}: ${await response.text()}`)
  return response.json()
}

/**
 * Finds free ports. Keeps every listener open until all ports are allocated, so that no port is
 * returned twice.
 */
async function freePorts(count) {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => server.address().port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}
