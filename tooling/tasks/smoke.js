/** Runs the README's cluster, its library example and the demos, on any platform. */
import { match } from 'node:assert/strict'
import { execSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { findBlocks, findInstallLines } from './markdown.js'

const TIMEOUT_MS = 900_000
const DEMOS = [
  'demo',
  'demo:kv --scripted --storage level --transport grpc',
  'demo:kv --scripted --storage file --transport tcp',
  'demo:sqlite --scripted',
  'demo:rooms --scripted',
  'demo:counter',
  'demo:jobs',
  'demo:scheduler',
  'demo:booking',
  'demo:shop',
]

// pnpm would pass an inherited INIT_CWD on to `vendor`.
delete process.env.INIT_CWD
const project = mkdtempSync(join(tmpdir(), 'coracle smoke-'))
await check('the cluster', tryCluster)
await check('the library example', tryLibraries)
for (const demo of DEMOS) await check(demo, () => run(`pnpm ${demo}`))
rmSync(project, { recursive: true, maxRetries: 10 })

async function check(name, action) {
  try {
    await action()
    console.log(`${name}: ok`)
  } catch (error) {
    console.error(`${name}: FAILED\n${error.message}\n${error.stdout ?? ''}`)
    process.exitCode = 1
  }
}

/** Runs the steps of `pnpm start` directly, because Windows cannot stop a script through pnpm. */
async function tryCluster() {
  run('node apps/kv-server/build.js')
  const cluster = spawn(process.execPath, [resolve('apps/kv-server/dist/main.js'), 'cluster'], {
    cwd: project,
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: TIMEOUT_MS,
  })
  const exited = once(cluster, 'exit')
  try {
    const client = `pnpm coracle --endpoints ${await readEndpoint(cluster.stdout)}`
    run(`${client} put greeting hello`)
    match(run(`${client} get greeting`), /^hello$/m)
    match(run(`${client} lock job -- npm --version`), /^\d+\./m)
  } finally {
    cluster.kill()
    await exited
  }
}

async function readEndpoint(output) {
  for await (const line of createInterface(output)) {
    const [, endpoint] = /ETCDCTL_ENDPOINTS\W+([\d.:]+)/.exec(line) ?? []
    if (endpoint !== undefined) return endpoint
  }
  throw new Error('the cluster exited before it was ready')
}

function tryLibraries() {
  const readme = readFileSync('README.md', 'utf8')
  const [{ ours }] = findInstallLines(readme)
  writeFileSync(join(project, 'package.json'), '{}')
  writeFileSync(join(project, 'kv.mts'), findBlocks(readme, ['ts'])[0])
  const specifiers = run(`pnpm -C "${process.cwd()}" vendor ${ours.join(' ')}`, project)
  run(`npm install ${specifiers.replaceAll('\n', ' ')}`, project)
  match(run('npx -y tsx kv.mts', project), /^hello$/m)
}

function run(command, cwd) {
  return execSync(command, { cwd, encoding: 'utf8', stdio: 'pipe', timeout: TIMEOUT_MS })
}
