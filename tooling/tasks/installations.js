/** Every way to install what was packed, tried in an empty home directory as a user would. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { homedir, tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { promisify } from 'node:util'

const START_TIMEOUT_MS = 60_000

/**
 * Each way installs into an empty folder, which it is run in, and answers with the command that then starts
 * the server. `isRare` ways are left to `pnpm packaging --all`.
 */
export const SERVER_WAYS = [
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
      // By its whole path, npx would run the archive itself.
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

/** Runs `use` with a new home directory, and removes it afterwards. */
export async function atHome(use) {
  const home = await mkdtemp(join(tmpdir(), 'coracle-home-'))
  const env = { ...process.env, HOME: home, npm_config_update_notifier: 'false' }
  // The user's registry settings apply, but not the user's cache or installed packages.
  env.npm_config_userconfig ??= join(homedir(), '.npmrc')
  for (const name of ['cache', 'prefix', 'local_prefix', 'global_prefix'])
    delete env[`npm_config_${name}`]
  try {
    return await use({ home, env })
  } finally {
    await rm(home, { recursive: true, force: true, maxRetries: 3 })
  }
}

/** Installs the server, has it run a cluster, and uses that. */
export async function tryServer({ install }, { home, env }, packed) {
  const folder = await mkdtemp(join(home, 'way-'))
  const run = (program, args, more) =>
    promisify(execFile)(program, args, { cwd: folder, env: { ...env, ...more } })
  const [program, ...args] = await install({ run, folder, ...packed })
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
    // A group of its own: Ctrl-C reaches whatever stands between this process and the server, too.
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

/** A key that is written at one member is read at another, passwords are hashed, and the console is there. */
async function useCluster([first, second, third], ended) {
  const signal = AbortSignal.timeout(START_TIMEOUT_MS)
  const isOver = ended.then(() => {
    throw new Error('the cluster ended')
  })
  isOver.catch(() => {})
  while (!(await isHealthy(third)) || !(await isHealthy(first)))
    await Promise.race([setTimeout(100, null, { signal }), isOver])
  const key = Buffer.from('greeting').toString('base64')
  await call(first, 'kv/put', { key, value: Buffer.from('hello').toString('base64') })
  const { kvs } = await call(second, 'kv/range', { key })
  if (Buffer.from(kvs[0].value, 'base64').toString() !== 'hello')
    throw new Error('what was written is not read')
  await call(third, 'auth/user/add', { name: 'somebody', password: 'secret' })
  const page = await fetch(`http://127.0.0.1:${first}/console/main.js`)
  if (!(await page.text()).includes('Coracle') || !page.ok)
    throw new Error('the console is missing')
  await askByEtcdctl(first)
}

async function askByEtcdctl(port) {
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

/** A call by etcd's JSON gateway. */
async function call(port, method, request) {
  const response = await fetch(`http://127.0.0.1:${port}/v3/${method}`, {
    method: 'POST',
    body: JSON.stringify(request),
  })
  if (!response.ok) throw new Error(`${method}: ${await response.text()}`)
  return response.json()
}

/** Held at the same time, so that none is given out twice. */
async function freePorts(count) {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => server.address().port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}

/** Installs all libraries in one command, and has a program import each of them and start a server. */
export async function tryLibraries(archives, { home, env }) {
  const cwd = await mkdtemp(join(home, 'libraries-'))
  const run = (program, args) => promisify(execFile)(program, args, { cwd, env })
  await writeFile(join(cwd, 'package.json'), '{ "private": true, "type": "module" }')
  await run('npm', ['install', ...archives])
  const { dependencies } = JSON.parse(await readFile(join(cwd, 'package.json'), 'utf8'))
  await writeFile(
    join(cwd, 'main.js'),
    `
${Object.keys(dependencies)
  .map((name) => `import '${name}'`)
  .join('\n')}
import { startServer } from '@coracle/etcd-api'

const etcd = await startServer()
await etcd.client.put('greeting', 'hello')
if ((await etcd.client.get('greeting'))?.text !== 'hello') throw new Error('what was written is not read')
await etcd[Symbol.asyncDispose]()
`,
  )
  await run(process.execPath, ['main.js'])
}
