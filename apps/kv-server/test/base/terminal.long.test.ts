/** Tests the server's terminal output. */
import { spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts, hasTerminals } from '@coracle/tooling-test-support'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { builtProgram } from '../support/members.ts'

const CTRL_C = '\u0003'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'coracle-terminal-'))
})
afterEach(() => rm(directory, { recursive: true, force: true }))

/** Runs `coracle` on a terminal and returns its output. Sends Ctrl-C once `awaited` appears. */
function shownOf(args: readonly string[], awaited: string): Promise<string> {
  const command = [process.execPath, builtProgram('main'), ...args].join(' ')
  return new Promise((resolve, reject) => {
    const child = spawn('script', ['-qec', command, join(directory, 'typescript')], {
      cwd: directory,
      env: { ...process.env, NO_COLOR: '1' },
    })
    let shown = ''
    let isTyped = false
    child.stdout.on('data', (chunk: Buffer) => {
      shown += chunk.toString()
      if (isTyped || !shown.includes(awaited)) return
      isTyped = true
      child.stdin.write(CTRL_C)
    })
    child.once('error', reject).once('close', () => resolve(shown.replaceAll('\r\n', '\n')))
  })
}

describe.runIf(hasTerminals())('on a terminal', () => {
  test('a member prints human-readable logs and quick start commands', async () => {
    const [client, peer] = await freePorts(2)
    const flags = [
      `--listen-client-urls=http://127.0.0.1:${client}`,
      `--listen-peer-urls=http://127.0.0.1:${peer}`,
      `--initial-advertise-peer-urls=http://127.0.0.1:${peer}`,
    ]
    const shown = await shownOf(flags, 'Ctrl-C stops it')
    expect(shown).toMatch(/^Starting a member, with its data in default\.coracle \.\.\.\n/)
    expect(shown).toMatch(/^\d\d:\d\d:\d\d {2}ready to serve client requests addresses=/m)
    expect(shown).toContain(` --endpoints=localhost:${client} put greeting hello\n`)
    expect(shown).not.toContain('{"level"')
    expect(shown).toMatch(/stopped\n$/)
  })

  test('`coracle cluster` waits for all members on startup and shutdown', async () => {
    const ports = await freePorts(6)
    const flags = [
      `--client-ports=${ports.slice(0, 3).join()}`,
      `--peer-ports=${ports.slice(3).join()}`,
    ]
    const shown = await shownOf(['cluster', ...flags], 'Ctrl-C stops all members')
    const [, ready] = shown.split('Coracle is ready.')
    expect(ready).toMatch(/infra1 .*\n *infra2 .*\n *infra3 /)
    expect(ready).not.toMatch(/ (starting|down|no leader) /)
    expect(shown).toMatch(
      /Stopping all members \.\.\.\nAll members have stopped; their data is kept\.\n$/,
    )
  })
})
