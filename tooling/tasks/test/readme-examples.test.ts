import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { libraries } from '../libraries.js'

const run = promisify(execFile)
const root = fileURLToPath(new URL('../../..', import.meta.url))
const folders = new Map<string, string>(
  libraries(root).map(({ folder, manifest }) => [manifest.name, join(root, folder)]),
)
const TIMEOUT_MS = 60_000

/** The first example of a page, and the packages that the page has its reader install before it. */
function firstExample(page: string): { readonly code: string; readonly installed: Set<string> } {
  const [, before = '', code = ''] = /^(.*?)```[jt]s\n(.*?)```/s.exec(page) ?? []
  const commands = before.match(/^(?:pnpm add|npm install) .*/gm) ?? []
  return { code, installed: new Set(commands.join(' ').match(/@coracle\/[\w-]+/g)) }
}

/** An empty project with these packages, as they were last built. */
async function projectWith(names: Iterable<string>): Promise<string> {
  const project = await mkdtemp(join(tmpdir(), 'coracle-readme-'))
  onTestFinished(() => rm(project, { recursive: true }))
  for (const name of names) {
    const link = join(project, 'node_modules', name)
    await mkdir(dirname(link), { recursive: true })
    expect([...folders.keys()]).toContain(name)
    await symlink(folders.get(name)!, link, 'junction')
  }
  return project
}

test.each([...folders])(
  'the first example of %s runs and ends in an empty project',
  { timeout: 2 * TIMEOUT_MS },
  async (name, folder) => {
    const { code, installed } = firstExample(await readFile(join(folder, 'README.md'), 'utf8'))
    expect(code).toContain(`from '${name}`)
    expect(code, 'Node 20 has no `using`').not.toMatch(/^\s*(await )?using /m)
    expect(code, 'an example ends by itself').not.toContain('process.exit')
    const cwd = await projectWith(installed)
    await writeFile(join(cwd, 'example.mjs'), code)
    const options = { cwd, env: {}, timeout: TIMEOUT_MS, killSignal: 'SIGKILL' } as const
    const { stderr } = await run(process.execPath, ['example.mjs'], options)
    expect(stderr).toBe('')
  },
)
