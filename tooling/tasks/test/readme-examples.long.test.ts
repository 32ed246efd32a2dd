import { execFile } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { freeAddresses } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import { libraries } from '../libraries.js'
import { findInstallLines } from '../markdown.js'

const run = promisify(execFile)
const root = fileURLToPath(new URL('../../..', import.meta.url))
const folders = new Map<string, string>(
  libraries(root).map(({ folder, manifest }) => [manifest.name, join(root, folder)]),
)
/** What the guides install besides. */
const others = new Map([['zod', join(root, 'packages/tables/node_modules/zod')]])
const TIMEOUT_MS = 60_000

/** The packages that a text has its reader install. */
function installedBy(text: string): readonly string[] {
  return findInstallLines(text).flatMap(({ ours, others }) => [...ours, ...others])
}

/** An empty project with these packages, as they were last built. */
async function projectWith(names: Iterable<string>): Promise<string> {
  const project = await mkdtemp(join(tmpdir(), 'coracle-readme-'))
  onTestFinished(() => rm(project, { recursive: true }))
  for (const name of new Set(names)) {
    const link = join(project, 'node_modules', name)
    await mkdir(dirname(link), { recursive: true })
    expect([...folders.keys(), ...others.keys()]).toContain(name)
    await symlink((folders.get(name) ?? others.get(name))!, link, 'junction')
  }
  return project
}

/** Resolves with the output. */
async function runExample(code: string, installed: readonly string[]): Promise<string> {
  expect(code, 'Node 20 has no `using`').not.toMatch(/^\s*(await )?using /m)
  expect(code, 'an example ends by itself').not.toContain('process.exit')
  const cwd = await projectWith(installed)
  await writeFile(join(cwd, 'example.mjs'), code)
  const options = { cwd, env: {}, timeout: TIMEOUT_MS, killSignal: 'SIGKILL' } as const
  const { stdout, stderr } = await run(process.execPath, ['example.mjs'], options)
  expect(stderr).toBe('')
  return stdout
}

/** Gives an example the server that its reader has running. */
function runWithServer(code: string, installed: readonly string[]): Promise<string> {
  const program = `
    import { startServer } from '@coracle/etcd-api'
    const server = await startServer({ listen: ['127.0.0.1:0'] })
    ${code.replaceAll(/endpoints: \[.*?\]/g, 'endpoints: server.addresses')}
    await server.close()`
  return runExample(program, [...installed, '@coracle/etcd-api'])
}

function examplesOf(page: string): { page: string; code: string; installed: readonly string[] }[] {
  const text = readFileSync(join(root, page), 'utf8')
  // The README leaves installing to the manual.
  const installed = page === 'README.md' ? [...folders.keys()] : installedBy(text)
  return [...text.matchAll(/```js\n(.*?)```/gs)].map(([, code = '']) => ({ page, code, installed }))
}

test.each([...folders])(
  'the first example of %s runs and ends in an empty project',
  { timeout: 2 * TIMEOUT_MS },
  async (name, folder) => {
    const page = await readFile(join(folder, 'README.md'), 'utf8')
    const [, before = '', code = ''] = /^(.*?)```[jt]s\n(.*?)```/s.exec(page) ?? []
    expect(code).toContain(`from '${name}`)
    await runExample(code, installedBy(before))
  },
)

const REPLICAS = 'apps/docs/start/replica.md'
const guides = ['apps/docs/start', 'apps/docs/build']
  .flatMap((part) => readdirSync(join(root, part)).map((name) => `${part}/${name}`))
  .filter((page) => page !== REPLICAS)

test.each(['README.md', ...guides].flatMap(examplesOf))(
  'example %$, of $page, passes its tests or prints what its comments say',
  { timeout: 2 * TIMEOUT_MS },
  async ({ code, installed }) => {
    const output = await (code.includes('etcdClient(') ? runWithServer : runExample)(
      code,
      installed,
    )
    const promised = code.match(/(?<=console\.log.* \/\/ ).*\n/g)?.join('')
    expect(output).toEqual(promised ?? expect.stringMatching(/ pass [1-9]/))
  },
)

test(
  'the three replicas of the guide see all visits, and end on Ctrl-C',
  { timeout: 2 * TIMEOUT_MS },
  async () => {
    const { code, installed } = examplesOf(REPLICAS)[0]!
    const ports = (await freeAddresses(3)).map((address) => address.split(':')[1]!)
    const cwd = await projectWith(installed)
    const program = code.replaceAll(
      /:700(\d)/g,
      (_, place: string) => `:${ports[Number(place) - 1]}`,
    )
    await writeFile(join(cwd, 'visits.mjs'), program)
    const options = { cwd, timeout: TIMEOUT_MS, killSignal: 'SIGKILL' } as const
    const replicas = ports.map((port) => run(process.execPath, ['visits.mjs', port], options))
    const lists: string[] = []
    for (const { child } of replicas)
      createInterface(child.stdout!).on('line', (line) => {
        if (line.split(' ').length === 3) lists.push(line)
        if (lists.length === 3) for (const replica of replicas) replica.child.kill('SIGINT')
      })
    await Promise.all(replicas)
    expect(lists).toEqual(ports.map(() => lists[0]))
  },
)
