import { execFile } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { findBlocks } from '../markdown.js'
import { stripTypes } from '../strip-types.js'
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
  expect(stderr).toBe('')
  return stdout
}

function examplesOf(page: string): Example[] {
  const text = readPage(page)
  const withImports = [text, ...readImportedPages(page)].join('\n')
  const installed = installedBy(withImports)
  const modules = findBlocks(withImports, ['ts']).filter((code) => MODULE.test(code))
  return findBlocks(text, ['ts'])
    .filter((code) => !MODULE.test(code) && PROGRAM.test(code))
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

test('the root README example compiles and can run twice on the same data directory', async () => {
  const page = readPage('README.md')
  const cwd = await projectWith([...installedBy(page), '@types/node'])
  const ports = await freePorts(3)
  const code: string = findBlocks(page, ['ts'])[0]!
  await writeFile(
    join(cwd, 'kv.mts'),
    code.replaceAll(/710\d/g, () => `${ports.pop()}`),
  )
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
  const ports = await freePorts(3)
  const program = findBlocks(page, ['ts'])[0]!.replaceAll(/710\d/g, () => `${ports.pop()}`)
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

/** This page is skipped here because service-pages.long.test.ts tests it. */
const SERVICE = 'apps/docs/start/service.md'
/** This page is skipped here because storage-guide.long.test.ts tests it. */
const STORAGE = 'apps/docs/build/storage.md'
const guides = ['apps/docs/start', 'apps/docs/build']
  .flatMap((part) => readdirSync(join(root, part)).map((name) => `${part}/${name}`))
  .filter((page) => ![SERVICE, STORAGE].includes(page))
  .concat(['groups', 'group-recovery'].map((name) => `apps/docs/operate/${name}.md`))

test.each(guides.flatMap(examplesOf))(
  'code example number %$ (from $page) prints the documented output',
  { timeout: 2 * TIMEOUT_MS },
  async (example) => {
    const { code } = example
    const output = await runExample(example)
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
  const { installed, modules } = examplesOf('apps/docs/build/state-machine-recipes.md')[0]!
  expect(await runExample({ code, installed, modules })).toMatch(/ pass [1-9]/)
})
