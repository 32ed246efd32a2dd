/**
 * Tests the libraries with the tools listed in apps/docs/core/stacks.md, using examples
 * extracted from the manual.
 */
import { equal, match } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { findBlocks, findInstallLines } from '../markdown.js'
import { MAIN_EXAMPLES, removeData, REPLICA_EXAMPLE, runExample, splitImports } from './examples.js'
import { newProject } from './home.js'

const PAGE = readFileSync('apps/docs/core/stacks.md', 'utf8')

export const STACK_TRIALS = [
  { name: 'the first examples, installed in one project', run: inShared(tryNode) },
  { name: 'copies of a package in one process', run: inShared(tryCopies) },
  { name: 'Jest and Vitest', run: inShared(tryTestRunners) },
  { name: 'esbuild', run: inShared(tryEsbuild) },
  { name: 'Raft in a worker thread', run: inShared(tryWorkerThread) },
  { name: 'TypeScript', isRare: true, run: inShared(tryTypeScript) },
  { name: 'Jest 29 with ts-jest', isRare: true, run: tryTsJest },
  { name: 'Bun as the runtime', isRare: true, run: inShared(tryBun) },
  { name: 'Deno as the runtime', isRare: true, run: inShared(tryDeno) },
  { name: 'Next.js', isRare: true, run: tryNextJs },
]

/**
 * Caches the test project for each home directory. Most tests reuse this project, because
 * installation is slow.
 */
const shared = new WeakMap()

function inShared(trial) {
  return async ({ home }) => {
    if (!shared.has(home)) shared.set(home, installExamples(home, 'jest@30', 'vitest@4', 'esbuild'))
    await trial(await shared.get(home), home)
  }
}

async function installExamples(home, ...tools) {
  const project = newProject(home)
  await project.installTools(...tools)
  for (const { install } of MAIN_EXAMPLES) await project.run(install)
  // The second copy for `TYPED_PROGRAM`.
  await project.run('cp -r node_modules/@coracle/raft-core/cjs copy')
  return project
}

async function runExamples(project, runtime) {
  for (const example of MAIN_EXAMPLES) await runExample(project, example, runtime)
}

function tryNode(project) {
  return runExamples(project, 'node')
}

function tryBun(project) {
  return runExamples(project, 'npx -y bun@1')
}

function tryDeno(project) {
  return runExamples(project, 'npx -y deno@2 run --allow-all')
}

/**
 * Checks that multiple copies of a library (ESM and CommonJS) work together in one
 * process.
 */
async function tryCopies(project) {
  project.write(
    'copies.mjs',
    `import { equal, ok, rejects } from 'node:assert/strict'
    import { createRequire } from 'node:module'
    import { startServer } from '@coracle/etcd-api'
    import { ClientError } from '@coracle/etcd-client'
    import { defineMachine, startReplica } from '@coracle/replica'
    const require = createRequire(import.meta.url)
    const commonJs = (name) => require(\`./node_modules/@coracle/\${name}/cjs/index.js\`)

    equal(require('@coracle/etcd-client').ClientError, ClientError, 'Node loads one format')

    const server = await startServer()
    const error = await server.client.compact(1_000).catch((reason) => reason)
    const type = commonJs('etcd-client').ClientError
    ok(error.constructor !== type && error instanceof type, 'an error of another copy')
    await server.close()

    const machine = defineMachine({ initial: () => ({}), commands: {} })
    const replica = await startReplica(machine, { location: './locked' })
    await rejects(commonJs('replica').startReplica(machine, { location: './locked' }), { code: 'LOCKED' })
    await replica.close()`,
  )
  await project.run('node copies.mjs')
}

async function tryTestRunners(project) {
  // Each test example starts with a comment of the form `// <file name>: <command to run>`.
  const recipes = findBlocks(readFileSync('packages/etcd-api/README.md', 'utf8'), ['ts', 'js'])
    .map((code) => /^\/\/ (\S+\.test\.(?:mts|js)): (.+)\n[^]*/.exec(code))
    .filter((recipe) => recipe !== null)
  equal(recipes.length, 2, 'the README of etcd-api has a recipe for Vitest and one for Jest')
  for (const [code, file, command] of recipes) {
    project.write(file, code)
    await project.run(`${command} ${file}`)
  }
  // On Node 20, this pool has no `Symbol.dispose`, which the libraries need.
  const locks = splitImports(MAIN_EXAMPLES.find(({ name }) => name === 'coordination').code)
  project.write('vm.test.mjs', `${locks.imports}${asTest(locks.body)}`)
  await project.run('npx vitest run --globals --pool=vmThreads vm.test.mjs')
  for (const { name, code } of MAIN_EXAMPLES) {
    const { imports, body } = splitImports(code)
    const requires = imports.replaceAll(/import ([^;]*) from (.*);/g, 'const $1 = require($2);')
    project.write(`examples/${name}.test.js`, `${requires}${asTest(body)}`)
  }
  await runJest(project, 'examples/')
}

/** Tests Jest 29 with ts-jest, which is the default setup in NestJS projects. */
async function tryTsJest({ home }) {
  const project = await installExamples(
    home,
    'jest@29',
    'ts-jest@29',
    '@types/jest@29',
    'typescript@5',
  )
  const compilerOptions = { module: 'commonjs', target: 'es2022', skipLibCheck: true }
  project.write('tsconfig.json', JSON.stringify({ compilerOptions }))
  project.write('examples.spec.ts', TYPED_PROGRAM + asTest('await main()'))
  await runJest(project, '--preset=ts-jest')
}

function asTest(body) {
  return `\ntest('the example', async () => {${body}}, 60_000)`
}

function runJest(project, args) {
  removeData(project)
  // Force an exit, because a failed example leaves its server open and would hang Jest.
  return project.run(`npx jest --runInBand --forceExit ${args}`)
}

/**
 * A test program that compiles only if two copies of the same package have compatible
 * types.
 */
const TYPED_PROGRAM = `
  import { coordination } from '@coracle/coordination'
  import { startServer } from '@coracle/etcd-api'
  import type { EtcdClient } from '@coracle/etcd-client'
  import { defineMachine, startReplica } from '@coracle/replica'
  import { database, table, typed } from '@coracle/tables'
  import type { Writer as One } from './node_modules/@coracle/raft-core/cjs/internal.js'
  import type { Writer as Other } from './copy/internal.js'

  export const passClassWithPrivateFields = (writer: One): Other => writer

  export async function main() {
    const server = await startServer()
    const etcd: EtcdClient = server.client
    const seats = table({ schema: typed<{ buyer: string }>() })
    const db = database(etcd, { prefix: 'shop/', tables: { seats } })
    await coordination(etcd).lock('A1', () => db.transaction((tx) => tx.seats.put('A1', { buyer: 'ada' })))
    // @ts-expect-error A key is no number: the types were found, and are not \`any\`.
    const wrong = () => etcd.get(1)
    await db.close()
    await server.close()
    const machine = defineMachine({ initial: () => ({ count: 0 }), commands: {} })
    await (await startReplica(machine, { location: './data' })).close()
  }`

async function tryTypeScript(project) {
  await project.installTools('typescript@5', '@types/node@20')
  for (const [file, module, resolution] of [
    ['typed.ts', 'commonjs', 'node10'],
    ['typed.cts', 'node16', 'node16'],
    ['typed.mts', 'node16', 'node16'],
    ['typed.ts', 'esnext', 'bundler'],
  ]) {
    project.write(file, TYPED_PROGRAM)
    const options = `--module ${module} --moduleResolution ${resolution} --types node`
    await project.run(`npx tsc --noEmit --strict --target es2022 --lib es2023 ${options} ${file}`)
  }
}

/**
 * Checks that an esbuild bundle runs without node_modules. The test program authenticates with a
 * password, to verify that bcrypt (which normally runs in a worker thread) still works after
 * bundling.
 */
async function tryEsbuild(project, home) {
  project.write(
    'main.js',
    `import { startServer } from '@coracle/etcd-api'
    startServer({ listen: ['127.0.0.1:0'] }).then(async (server) => {
      await server.client.users.add({ name: 'root', password: 'secret' })
      await server.client.roles.add('root')
      await server.client.users.grantRole({ user: 'root', role: 'root' })
      await server.client.auth.enable()
      for (const password of ['secret', 'wrong']) {
        const client = server.connect({ user: { name: 'root', password } })
        console.log(await client.put('key', 'value').then(() => 'accepted', () => 'refused'))
      }
      await server.close()
    })`,
  )
  const commands = PAGE.match(/^npx esbuild (.*\\\n)*.*/gm)
  equal(commands.length, 2, 'the page has a command for each module format')
  for (const command of commands) {
    await project.run(command)
    const [, bundle] = /--outfile=(\S+)/.exec(command)
    const elsewhere = newProject(home)
    copyFileSync(join(project.folder, bundle), join(elsewhere.folder, bundle))
    equal(await elsewhere.run(`node ${bundle}`), 'accepted\nrefused\n')
  }
}

/** Each program must also exit by itself once its member is closed. */
async function tryWorkerThread(project) {
  const body = `
    const machine = defineMachine({ initial: () => ({}), commands: { greet: () => 'hello' } })
    startReplica(machine, { location: './data', workerThread: true }).then(async (replica) => {
      console.log(await replica.commands.greet())
      if (process.env.EXIT) process.exit()
      await replica.close()
    }, (error) => console.log(error.message))`
  const names = '{ defineMachine, startReplica }'
  project.write('thread.mjs', `import ${names} from '@coracle/replica'${body}`)
  project.write('thread.cjs', `const ${names} = require('@coracle/replica')${body}`)
  const bundled = (flags) =>
    `npx esbuild thread.mjs --bundle --platform=node --log-level=error --outfile=out.cjs ${flags} && node out.cjs`
  for (const command of [
    'node --max-old-space-size=512 thread.mjs',
    'EXIT=1 node thread.mjs',
    'node --no-experimental-require-module thread.cjs',
    'node -e "$(cat thread.cjs)"',
    'node --input-type=module -e "$(cat thread.mjs)"',
    bundled("'--external:@coracle/*'"),
  ]) {
    removeData(project)
    equal(await project.run(command), 'hello\n')
  }
  match(await project.run(bundled('')), /exclude the @coracle packages from the bundle/)
}

/** A route that runs the layers of the repository's README, including LevelDB's native addon. */
const STORE_ROUTE = `
  import { startKvStore } from '@coracle/kv-state-machine'
  import { levelStorage } from '@coracle/storage-level'
  import { tcpTransport } from '@coracle/transport-tcp'

  const start = () => startKvStore({
    id: 'a',
    membership: [{ id: 'a', address: '' }],
    storage: levelStorage({ location: 'store' }),
    transport: tcpTransport({ id: 'a', cluster: 'next', listen: { host: '127.0.0.1', port: 0 } }),
  })

  export async function POST() {
    const kv = await (globalThis.kv ??= start())
    await kv.put('greeting', 'hello')
    return new Response((await kv.get('greeting')).text)
  }`

async function tryNextJs({ home }) {
  const project = newProject(home)
  await project.installTools(
    'next@16',
    'react@19',
    'react-dom@19',
    'typescript@5',
    '@types/react@19',
    '@types/node@20',
  )
  await project.run(REPLICA_EXAMPLE.install)
  await project.run(findInstallLines(readFileSync('README.md', 'utf8'))[0].command)
  project.write('app/store/route.js', STORE_ROUTE)
  // Each code block starts with a comment that contains its file name.
  for (const code of findBlocks(PAGE, ['ts', 'tsx', 'js', 'jsx']))
    project.write(code.match(/\S+\.m?[jt]sx?/)[0], code)
  project.write(
    'app/layout.js',
    'export default ({ children }) => <html><body>{children}</body></html>',
  )
  await project.run('npx next build')

  const args = ['node_modules/next/dist/bin/next', 'start', '--hostname=127.0.0.1', '--port=0']
  const options = { cwd: project.folder, env: project.env, stdio: ['ignore', 'pipe', 'inherit'] }
  const next = spawn(process.execPath, args, options)
  const ended = once(next, 'close')
  try {
    const url = await readUrl(next.stdout)
    equal(await (await fetch(`${url}/visits`, { method: 'POST' })).text(), '1')
    match(await (await fetch(url)).text(), /<p>1 visits/)
    equal(await (await fetch(`${url}/store`, { method: 'POST' })).text(), 'hello')
  } finally {
    next.kill('SIGKILL')
    await ended
  }
}

async function readUrl(output) {
  for await (const line of createInterface(output)) {
    const [url] = /http:\/\/127\.0\.0\.1:\d+/.exec(line) ?? []
    if (url !== undefined) return url
  }
  throw new Error('Next.js ended before it listened')
}
