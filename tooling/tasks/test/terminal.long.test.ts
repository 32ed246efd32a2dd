/** Tests the terminal output of workspace scripts. */
import { spawn } from 'node:child_process'
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasTerminals, isInstalled } from '@coracle/tooling-test-support'
import { afterEach, beforeEach, expect, test } from 'vitest'

const root = join(import.meta.dirname, '../../..')
const CTRL_C = '\u0003'

// The test needs pnpm to install dependencies automatically, so remove the inherited variable that
// disables this feature.
const { pnpm_config_verify_deps_before_run: _, ...env } = process.env

let workspace: string
beforeEach(async () => {
  workspace = await mkdtemp(join(tmpdir(), 'coracle-terminal-'))
  await cp(join(root, 'pnpm-workspace.yaml'), join(workspace, 'pnpm-workspace.yaml'))
  // Without a dependency, pnpm would have nothing to install.
  const dependencies = { local: `link:${join(root, 'tooling/typescript')}` }
  const manifest = { name: 'terminal', private: true, type: 'module', dependencies }
  await writeFile(
    join(workspace, 'package.json'),
    JSON.stringify({ ...manifest, scripts: { slow: 'node slow.js' } }),
  )
  await writeFile(
    join(workspace, 'slow.js'),
    `process.on('SIGINT', () => setTimeout(() => { console.log('has stopped'); process.exit() }, 500))
    setInterval(() => {}, 1_000)
    console.log('is running')`,
  )
})
afterEach(() => rm(workspace, { recursive: true, force: true }))

/**
 * Runs a command in a pseudo-terminal and returns its output. Sends Ctrl-C as soon as the output
 * contains the `awaited` string.
 */
function interrupted(command: string, awaited: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn('script', ['-qec', command, join(workspace, 'typescript')], {
      cwd: workspace,
      env,
    })
    let shown = ''
    let isTyped = false
    child.stdout.on('data', (chunk: Buffer) => {
      shown += chunk.toString()
      if (isTyped || !shown.includes(awaited)) return
      isTyped = true
      child.stdin.write(CTRL_C)
    })
    child.once('error', reject).once('close', () => resolve(shown))
  })
}

const canTry = hasTerminals() && isInstalled('pnpm')

test.runIf(canTry)(
  'pnpm reports that it is installing dependencies, and lets a script shut down gracefully after Ctrl-C',
  async () => {
    const shown = await interrupted('pnpm slow', 'is running')
    expect(shown).toMatch(/Done in .*\r\nis running\r\n\^C.*has stopped\r\n/s)
  },
)
