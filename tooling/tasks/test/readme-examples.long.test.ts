import { execFile } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { findBlocks } from '../markdown.js'
import { stripTypes } from '../strip-types.js'
import { linkedExamples, readPageWithExamples } from './example-files.ts'
import {
  folders,
  installedBy,
  projectWith,
  readImportedPages,
  readPage,
  root,
} from './example-projects.ts'

interface Example {
  readonly page: string
  readonly code: string
  readonly installed: readonly string[]
  /**
   * The source of other code blocks on the page. The example can import these blocks as modules.
   */
  readonly modules: readonly string[]
}

const run = promisify(execFile)
const TIMEOUT_MS = 60_000
/**
 * Matches a code block that starts with a file name comment. Other examples can import such a block
 * as a module.
 */
const MODULE = /^\/\/ ([\w-]+)\.mts\n/
/**
 * Matches runnable examples: code blocks that have an import and either print output or define
 * tests.
 */
const PROGRAM = /^import .*(console\.log|'node:test')/ms

/** Runs an example in an empty project and returns its stdout. */
async function runExample({ code, installed, modules }: Omit<Example, 'page'>): Promise<string> {
  expect(code, 'Node 20 has no `using`').not.toMatch(/^\s*(await )?using /m)
  expect(code, 'examples must exit naturally').not.toContain('process.exit')
  const cwd = await projectWith(installed)
  for (const module of modules)
    await writeFile(join(cwd, `${MODULE.exec(module)![1]}.mjs`), stripTypes(module))
  await writeFile(join(cwd, 'example.mjs'), stripTypes(code))
  const options = {
    cwd,
    env: { AWS_EC2_METADATA_DISABLED: 'true' },
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  } as const
  const { stdout, stderr } = await run(process.execPath, ['example.mjs'], options)
  // Node 20 warns about its own fake timers.
  expect(stderr.replace(/.*ExperimentalWarning: The MockTimers.*\n.*\n/, '')).toBe('')
  return stdout
}

async function withFreePorts(code: string): Promise<string> {
  const ports = await freePorts(3)
  return code.replaceAll(/\b710\d\b/g, () => `${ports.pop()}`)
}

function examplesOf(page: string): Example[] {
  const text = readPageWithExamples(page)
  const withImports = [text, ...readImportedPages(page)].join('\n')
  const installed = installedBy(withImports)
  const modules = findBlocks(withImports, ['ts']).filter((code) => MODULE.test(code))
  const blocks = findBlocks(text, ['ts']).filter((code) => !MODULE.test(code))
  const files = linkedExamples(page).filter((file) => file.endsWith('.mts'))
  return [...blocks, ...files.map(readPage)]
    .filter((code) => PROGRAM.test(code))
    .map((code) => ({ page, code, installed, modules }))
}

test.each([...folders])(
  'the first example in the README of %s runs in an empty project',
  { timeout: 2 * TIMEOUT_MS },
  async (name, folder) => {
    const page = await readFile(join(folder, 'README.md'), 'utf8')
    const [, before = '', code = ''] = /^(.*?)```ts\n(.*?)```/s.exec(page) ?? []
    expect(code).toContain(`from '${name}`)
    await runExample({ code, installed: installedBy(before), modules: [] })
  },
)

test("raft-core's membership snippet runs before the last line of its example", async () => {
  const page = readPage('packages/raft-core/README.md')
  const [example, snippet] = findBlocks(page, ['ts'])
  const code = example!.replace(/.*\n$/, (lastLine: string) => snippet + lastLine)
  const output = await runExample({ code, installed: installedBy(page), modules: [] })
  expect(output).toBe("1\n2\n3\n[ 'a', 'b', 'c', 'd' ]\n")
})

test('the root README example compiles and can run twice on the same data directory', async () => {
  const page = readPage('README.md')
  const cwd = await projectWith([...installedBy(page), '@types/node'])
  await writeFile(join(cwd, 'kv.mts'), await withFreePorts(findBlocks(page, ['ts'])[0]!))
  const options = { cwd, timeout: TIMEOUT_MS }
  const flags = '--strict --module nodenext --target es2022 --types node kv.mts'.split(' ')
  await run(join(root, 'node_modules/.bin/tsc'), flags, options)
  for (let count = 0; count < 2; count++)
    expect(await run(process.execPath, ['kv.mjs'], options)).toEqual({
      stdout: 'hello\n',
      stderr: '',
    })
})

test('the root README example runs on three restored directories', async () => {
  const page = readPage('README.md')
  const program = await withFreePorts(findBlocks(page, ['ts'])[0]!)
  // Each module is the entire program, with some code before its shutdown.
  const moduleWith = (name: string, code: string): string =>
    `// ${name}.mts\n${program.replace('for (const { layers }', `${code}\n$&`)}`
  const modules = [
    moduleWith(
      'original',
      `import { buffer } from 'node:stream/consumers'
      await a.kv.put('old', 'kept')
      export const backup = await buffer(a.kv.backup())
      export { membership }`,
    ),
    moduleWith('restored', "console.log((await c.kv.get('old'))?.text)"),
  ]
  const code = `
    import { rm } from 'node:fs/promises'
    import { restoreKvStore } from '@coracle/kv-state-machine'
    import { levelStorage } from '@coracle/storage-level'
    import { backup, membership } from './original.mjs'

    await rm('data', { recursive: true })
    const restoredAt = new Date()
    for (const { id } of membership) {
      const storage = levelStorage({ location: 'data/' + id })
      await restoreKvStore(storage, backup, { id, membership, restoredAt })
      await storage.close()
    }
    await import('./restored.mjs')`
  const output = await runExample({ code, installed: installedBy(page), modules })
  expect(output).toBe('hello\nhello\nkept\n')
})

/** The programs of these pages need several processes or arguments, and have their own test files. */
const TESTED_SEPARATELY = /\/(storage|production|embedded-\w+|cluster-\w+|worker-thread)\.md$/
const guides = ['apps/docs/core', 'apps/docs/groups', 'apps/docs/libraries']
  .flatMap((part) => readdirSync(join(root, part)).map((name) => `${part}/${name}`))
  .filter((page) => !TESTED_SEPARATELY.test(page))

test.each(guides.flatMap(examplesOf))(
  'code example number %$ (from $page) prints the documented output',
  { timeout: 2 * TIMEOUT_MS },
  async (example) => {
    const code = await withFreePorts(example.code)
    const output = await runExample({ ...example, code })
    const expected = code.match(/(?<=console\.log.* \/\/ ).*\n/g)?.join('')
    expect(output).toEqual(expected ?? expect.stringMatching(/ pass [1-9]/))
  },
)

test('the recipe for an async engine passes the conformance suite', async () => {
  const code = `
    import { json } from 'node:stream/consumers'
    import { test } from 'node:test'
    import { setImmediate } from 'node:timers/promises'
    import { stateMachineConformance } from '@coracle/raft-core/conformance'
    import { stateMachineOn } from './async-engine.mjs'

    function open(data = { count: 0, durableIndex: 0, syncPoint: null }) {
      const methods = {
        async apply(commands) {
          data.durableIndex = commands.at(-1)?.index ?? data.durableIndex
          return commands.map(() => ++data.count)
        },
        saveSyncPoint: async (text) => void (data.syncPoint = text),
        restore: async (chunks) => void Object.assign(data, await json(chunks)),
        async beginRead() {
          await setImmediate()
          const bytes = Buffer.from(JSON.stringify(data))
          return { async *chunks() { yield bytes }, async close() {} }
        },
      }
      return Object.assign(stateMachineOn(Object.assign(data, methods)), { data })
    }
    stateMachineConformance({
      test,
      create: () => open(),
      reopen: ({ data }) => open({ ...data }),
      commands: Array.from({ length: 12 }, () => Uint8Array.of(1)),
    })`
  const { installed, modules } = examplesOf('apps/docs/core/state-machine-recipes.md')[0]!
  expect(await runExample({ code, installed, modules })).toMatch(/ pass [1-9]/)
})

test("the state machine guide's program exits with the error that stops a node", async () => {
  const examples = examplesOf('apps/docs/core/state-machine.md')
  const example = examples.find(({ code }) => code.includes('node.stopped'))!
  const code = await withFreePorts(example.code.replace('claim ada', 'release ada'))
  // Without the handler, the ignored proposal would leave the listeners running.
  const ignoring = code.replace(/await a\.node\.propose.*/, '$&.catch(() => new Promise(() => {}))')
  await expect(runExample({ ...example, code: ignoring })).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining('UnknownCommandError'),
  })
})

test('the recipe for deduplication does not repeat a command whose result is null', async () => {
  const examples = examplesOf('apps/docs/core/state-machine-recipes.md')
  const example = examples.find(({ code }) => code.includes('balance'))!
  const recipe = example.code.replace('balance += amount', '(balance += amount), null')
  const output = await runExample({ ...example, code: `${recipe}\nconsole.log(balance)` })
  expect(output).toBe('null\nexpired 1\n6\n')
})

test("the store's recipe for retries applies each request once", async () => {
  const page = readPage('packages/kv-state-machine/README.md')
  const blocks: string[] = findBlocks(page, ['ts'])
  const code = `
    import { startKvStore } from '@coracle/kv-state-machine'
    import { memoryStorage } from '@coracle/storage-memory'

    const store = await startKvStore({ storage: memoryStorage() })
    // Of five transactions, the caller loses one response, and one request arrives late.
    let calls = 0
    const late = []
    async function txn(request) {
      const fault = calls++ % 5
      if (fault > 1) return await store.txn(request)
      if (fault === 0) await store.txn(request)
      else late.push(request)
      throw new Error('unknown outcome')
    }
    const kv = { get: store.get, txn }
    ${blocks.find((block) => block.includes('function increment'))}
    const retry = (id) => increment(id).catch(() => retry(id))
    await Promise.all(Array.from('abcdefghij', retry))
    for (const request of late) await store.txn(request)
    console.log((await store.get('visits')).text)
    await store.close()`
  expect(await runExample({ code, installed: installedBy(page), modules: [] })).toBe('10\n')
})
