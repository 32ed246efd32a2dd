/** Runs the built package with `workerThread` in a process of its own. */
import { execFile } from 'node:child_process'
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { nodeFileTrace } from '@vercel/nft'
import { expect, onTestFinished, test } from 'vitest'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const ENTRY = 'packages/cluster/dist/index.js'

async function newDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle process-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  return directory
}

/** Starts and closes a member, and returns the output of the process. */
async function runMember(root: string, flags: string[] = [], NODE_OPTIONS = ''): Promise<string> {
  const script = `
    import { startMember } from '${pathToFileURL(join(root, ENTRY)).href}'
    const stateMachine = { apply: (all) => all, async *snapshot() {}, async restore() {} }
    const member = await startMember({ stateMachine, location: 'data', workerThread: true, log() {} })
    await member.close()
    console.log('closed')`
  const { stdout } = await promisify(execFile)(
    process.execPath,
    [...flags, '--input-type=module', '--eval', script],
    { cwd: await newDirectory(), env: { ...process.env, NODE_OPTIONS } },
  )
  return stdout
}

test("preloaded scripts run only on the main thread, except for Yarn Plug'n'Play", async () => {
  const directory = await newDirectory()
  const preload = async (name: string): Promise<string> => {
    await writeFile(join(directory, name), `require('node:fs').writeSync(1, '${name} ')`)
    return join(directory, name)
  }
  const [pnp, first, second] = await Promise.all(['.pnp.cjs', 'a.cjs', 'b.cjs'].map(preload))
  const nodeOptions = `--require ${JSON.stringify(pnp)} -r ${JSON.stringify(first)} --use-openssl-ca`
  const output = await runMember(ROOT, ['--max-old-space-size=512', '-r', second!], nodeOptions)
  expect(output).toBe('.pnp.cjs a.cjs b.cjs .pnp.cjs closed\n')
})

test('a deployment that contains only traced files can start the worker thread', async () => {
  const output = await newDirectory()
  const { fileList } = await nodeFileTrace([join(ROOT, ENTRY)], { base: ROOT })
  for (const file of fileList)
    await cp(join(ROOT, file), join(output, file), { verbatimSymlinks: true })
  expect(await runMember(output)).toBe('closed\n')
})

test('file tracing also finds the script if the build uses __filename, as in CommonJS', async () => {
  const base = await newDirectory()
  const source = await readFile(join(ROOT, ENTRY), 'utf8')
  await writeFile(join(base, 'index.js'), source.replaceAll('import.meta.url', '__filename'))
  await writeFile(join(base, 'raft-worker.js'), '')
  const { fileList } = await nodeFileTrace([join(base, 'index.js')], { base })
  expect(fileList).toContain('raft-worker.js')
})
