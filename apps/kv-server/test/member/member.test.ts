/** Tests the member process: configuration, logging and signals. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts, until } from '@coracle/tooling-test-support'
import { LONG, scaled } from '@coracle/tooling-vitest/long'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type LogLine, startMember } from '../../src/tools/processes/index.ts'
import { directClient } from '../support/direct-client.ts'
import { builtProgram } from '../support/members.ts'

let directory: string
let env: Record<string, string | undefined>
let address: string

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  const [client, peer] = await freePorts(2)
  address = `127.0.0.1:${client}`
  // A typical etcd container environment.
  env = {
    ...process.env,
    ETCD_NAME: 'solo',
    ETCD_DATA_DIR: join(directory, 'data'),
    ETCD_LISTEN_CLIENT_URLS: `http://${address}`,
    ETCD_ADVERTISE_CLIENT_URLS: `http://${address}`,
    ETCD_LISTEN_PEER_URLS: `http://127.0.0.1:${peer}`,
    ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://127.0.0.1:${peer}`,
    ETCD_INITIAL_CLUSTER: `solo=http://127.0.0.1:${peer}`,
    ETCD_INITIAL_CLUSTER_STATE: 'new',
    ETCD_INITIAL_CLUSTER_TOKEN: 'solo-cluster',
    ETCD_SOMETHING_NEW: '1',
  }
})
afterEach(() => rm(directory, { recursive: true, force: true }))

test('a member can be configured with environment variables only', async () => {
  const lines: LogLine[] = []
  await using member = startMember({
    program: builtProgram('main'),
    flags: [],
    env,
    onLine: (line) => lines.push(line),
  })
  await member.ready
  await using client = directClient(address)
  await client.put('a', 'b')
  if (process.platform === 'win32') await member[Symbol.asyncDispose]()
  else member.kill('SIGTERM')
  expect(await member.exited).toEqual({ code: 0, signal: null, why: null })
  for (const { fields } of lines)
    expect(fields).toMatchObject({ level: expect.any(String), ts: expect.any(String) })
  const messages = lines.map(({ msg }) => msg)
  expect(messages).toContain('unrecognized environment variable ETCD_SOMETHING_NEW')
  const leads = messages.indexOf('became leader')
  expect(leads).toBeGreaterThan(-1)
  expect(messages.indexOf('ready to serve client requests')).toBeGreaterThan(leads)
  expect(messages.at(-1)).toBe('stopped')
})

test('a blocked log output does not block the member', LONG, async () => {
  // Generate about 500 KB of warnings about unknown variables, which is enough to fill the stderr
  // pipe.
  for (let i = 0; i < 1_500; i++) env[`ETCD_${'X'.repeat(300)}${i}`] = '1'
  const stdio = ['ignore', 'ignore', 'pipe'] as const
  const member = spawn(process.execPath, [builtProgram('main')], { env, stdio: [...stdio] })
  const exited = once(member, 'exit')
  try {
    await using client = directClient(address)
    await until('it serves', () => client.put('a', 'b').catch(() => null))
    for (let i = 0; i < 100; i++) await client.put(`key/${i}`, 'x')
    expect(member.stderr.readableFlowing).toBeNull()
  } finally {
    member.kill('SIGKILL')
    await exited
  }
})

test.each(scaled(['after startup'], ['before startup', 'after startup']))(
  'a member stops if its parent process exits (%s)',
  LONG,
  async (when) => {
    const member = spawn(process.execPath, [builtProgram('main')], {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      env,
    })
    const exited = new Promise((resolve) => {
      member.once('exit', resolve)
    })
    if (when === 'after startup')
      await new Promise((resolve) => member.stderr?.once('data', resolve))
    member.stderr?.resume()
    member.disconnect()
    expect(await exited).toBe(0)
  },
)

test('logs in console format and filters by level', LONG, async () => {
  const member = spawn(
    process.execPath,
    [builtProgram('main'), '--log-format=console', '--log-level=warn'],
    { stdio: ['ignore', 'ignore', 'pipe'], env },
  )
  let text = ''
  member.stderr.on('data', (chunk: Buffer) => {
    text += chunk.toString()
    member.kill('SIGINT')
  })
  const code = await new Promise((resolve) => {
    member.once('close', resolve)
  })
  // On Windows, a signal from another process cannot be handled.
  expect(code).toBe(process.platform === 'win32' ? null : 0)
  expect(text).toMatch(/^\S+Z WARN {2}unrecognized environment variable ETCD_SOMETHING_NEW\n$/)
})
