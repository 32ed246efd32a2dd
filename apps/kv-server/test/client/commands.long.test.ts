/** Tests the client commands of the built CLI. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs'
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startEmbedded } from '@coracle/embedded'
import { type EmbeddedServer, startServer } from '@coracle/etcd-api'
import { etcdClient } from '@coracle/etcd-client'
import { type Ended, type Program, startProgram } from '@coracle/tooling-processes/program'
import { freePorts, hasTerminals, isInstalled, until } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { Authority } from '../support/authority.ts'
import { builtProgram, startCluster } from '../support/members.ts'

let server: EmbeddedServer
beforeAll(async () => {
  server = await startServer({ listen: ['127.0.0.1:0'] })
})
beforeEach(() => server.reset())
afterAll(() => server.close())

function variables(): NodeJS.ProcessEnv {
  return {
    ETCDCTL_ENDPOINTS: server.addresses[0],
    ETCDCTL_COMMAND_TIMEOUT: '30s',
    ETCDCTL_DIAL_TIMEOUT: '30s',
  }
}

function start(line: string, ...more: readonly string[]): Program {
  return startProgram(
    process.execPath,
    [builtProgram('main'), ...line.split(' '), ...more],
    variables(),
  )
}

function run(line: string, input: string | Uint8Array = ''): Promise<Ended> {
  const { child, ended } = start(line)
  child.stdin.end(input.length > 0 ? input : undefined)
  return ended
}

async function outputOf(line: string, input?: string | Uint8Array): Promise<string> {
  const { stdout, ...rest } = await run(line, input)
  expect(rest).toEqual({ code: 0, stderr: '' })
  return stdout
}

function startAtTerminal(line: string): Program {
  return startProgram(
    'script',
    ['-qec', line, join(temporaryDirectory(), 'typescript')],
    variables(),
  )
}

function temporaryDirectory(): string {
  const folder = mkdtempSync(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

function failure(code: number, text: string): object {
  return { code, stderr: expect.stringContaining(text) }
}

test('the put, get and del commands work on keys', async () => {
  await server.client.put('ab', '1')
  expect(await outputOf('put -- a -1')).toBe('OK\n')
  expect(await outputOf('put --prev-kv a 2')).toBe('OK\na\n-1\n')
  expect(await outputOf('get --prefix a --order=descend')).toBe('ab\n1\na\n2\n')
  expect(await outputOf('del a --prefix=false --prev-kv')).toBe('1\na\n2\n')
  expect(await outputOf('get a --from-key --count-only')).toBe('1\n')
})

test('reads and writes 1 MiB of binary data through pipes', async () => {
  const value = Buffer.from(Array.from({ length: 1 << 20 }, (_, i) => i % 256))
  await outputOf('put big', value)
  expect((await outputOf('get big --print-value-only')) === `${value.toString('latin1')}\n`).toBe(
    true,
  )
  const { child, ended } = start('get big')
  child.stdout.destroy()
  expect(await ended).toMatchObject({ code: 0, stderr: '' })
})

test.runIf(hasTerminals())('escapes control characters on a terminal', async () => {
  await server.client.put('a\x07', '\x1b[1m')
  const line = `${process.execPath} ${builtProgram('main')} get a --prefix`
  const { stdout } = await startAtTerminal(line).ended
  expect(stdout).toBe('a\\x07\r\n\\x1b[1m\r\n')
})

test
  .runIf(isInstalled('etcdctl'))
  .each([
    '-w=json get a z',
    'get a --prefix --limit 1 -w fields',
    '--hex get a --from-key --sort-by modify',
    'del none -w json',
    'member list',
    'member list -w json',
  ])('the output of "%s" matches etcdctl', async (line) => {
  await server.client.put('b', '')
  await server.client.put('a', Buffer.from('ff1b220ac3a9', 'hex'), {
    lease: await server.client.leases.grant(600),
  })
  const { stdout } = await startProgram('etcdctl', line.split(' '), variables()).ended
  expect(await outputOf(line)).toBe(stdout)
})

test.each([
  ['get a --prefx', 'did you mean --prefix?'],
  ['del a b --prefix', 'mutually exclusive'],
  ['put a', 'put needs a value'],
  ['member remove infra1', 'is not a valid member ID'],
  ['get a --endpoints=ftp://127.0.0.1', 'is none of host:port'],
])('"%s" fails with a usage error', async (line, text) => {
  expect(await run(line)).toMatchObject(failure(2, text))
})

test('explains how to start a server if no endpoint is reachable', async () => {
  const [port] = await freePorts(1)
  const ended = await run(`put a 1 --endpoints=127.0.0.1:${port} --command-timeout=200ms`)
  expect(ended).toMatchObject(failure(1, `127.0.0.1:${port}`))
  expect(ended.stderr).toMatch(/Nothing was changed.* cluster\n$/s)
})

test('authenticates with certificates and passwords', async () => {
  using authority = new Authority()
  const { cert, key, certFile, keyFile } = authority.issue()
  const tls = { cert, key, ca: authority.ca }
  await using cluster = await startCluster({
    size: 1,
    secure: { clients: true },
    flags: [
      `--cert-file=${certFile}`,
      `--key-file=${keyFile}`,
      `--trusted-ca-file=${authority.caFile}`,
      '--client-cert-auth',
      '--bcrypt-cost=4',
    ],
    options: () => ({ tls }),
  })
  const endpoints = cluster.members[0]!.address
  await using etcd = etcdClient({ endpoints, tls })
  await etcd.users.add({ name: 'root', password: 'a:b' })
  await etcd.users.grantRole({ user: 'root', role: 'root' })
  await etcd.auth.enable()
  const put = `put a 1 --endpoints ${endpoints} --cacert ${authority.caFile} --cert ${certFile} --key ${keyFile}`
  expect(await outputOf(`${put} --user root:a:b`)).toBe('OK\n')
  expect(await outputOf(`${put} --user root`, 'a:b\n')).toBe('OK\n')
  expect(await run(`${put} --user root --password c`)).toMatchObject(
    failure(1, 'authentication failed'),
  )
})

test('watch prints each event and runs the given program once per event', async () => {
  const { revision } = await server.client.put('a', '1')
  const watch = start(
    `watch a --rev ${revision} --prev-kv --`,
    process.execPath,
    '-p',
    'process.env.ETCD_WATCH_VALUE',
  )
  await watch.printed('"1"\n')
  await server.client.delete('a')
  expect(await watch.printed('""\n')).toBe('PUT\na\n1\n"1"\nDELETE\na\n1\na\n\n""\n')
  await server.client.compact(revision + 1)
  expect(await run(`watch a --rev ${revision}`)).toMatchObject(
    failure(1, `oldest available revision is ${revision + 1}`),
  )
})

test('watch reports an error if a value is too large for an environment variable', async () => {
  const { revision } = await server.client.put('a', 'x'.repeat(1_400_000))
  const { ended } = start(`watch a --rev ${revision} --`, process.execPath, '-e', '')
  expect((await ended).stderr).toMatch(new RegExp(`too long.*--rev=${revision} resumes`))
})

describe('lock', () => {
  const count = async () => (await server.client.range({ prefix: '/x/a/' })).count

  test('runs the command after the previous holder releases the lock', async () => {
    const first = start('lock /x/a --ttl 600')
    await first.printed('/x/a/')
    const second = start(
      'lock /x/a --ttl 600 --',
      process.execPath,
      '-p',
      'process.exitCode = 7, process.env.ETCD_LOCK_REV',
    )
    await until('the second waits', async () => (await count()) === 2 || null)
    const { revision } = await server.client.status()
    first.child.kill('SIGINT')
    expect(await first.ended).toMatchObject({ code: 0 })
    expect(await second.ended).toEqual({ code: 7, stdout: `${revision}\n`, stderr: '' })
    expect(await count()).toBe(0)
  })

  /** A script that prints its parent PID and each signal it receives, and exits on SIGTERM. */
  const LISTENER = `
    for (const name of ["SIGINT", "SIGHUP", "SIGTERM"]) process.on(name, () => console.log(name))
    process.on("SIGTERM", () => process.exit(3)).stdin.resume()
    console.log(process.ppid + " listens")`

  test('forwards signals and holds the lock until the child exits', async () => {
    const holder = start('lock /x/a --', process.execPath, '-e', LISTENER)
    await holder.printed('listens')
    for (const name of ['SIGINT', 'SIGHUP'] as const) {
      holder.child.kill(name)
      await holder.printed(name)
    }
    expect(await count()).toBe(1)
    holder.child.kill('SIGTERM')
    expect(await holder.ended).toMatchObject({ code: 3 })
    expect(await count()).toBe(0)
  })

  test.runIf(hasTerminals())('delivers Ctrl-C to the child only once', async () => {
    const node = process.execPath
    const line = `exec ${node} ${builtProgram('main')} lock /x/a -- ${node} -e '${LISTENER}'`
    const terminal = startAtTerminal(line)
    const pid = Number.parseInt(await terminal.printed('listens'))
    terminal.child.stdin.write('\x03')
    await terminal.printed('SIGINT')
    process.kill(pid, 'SIGTERM')
    expect((await terminal.ended).stdout.match(/SIG\w+/g)).toEqual(['SIGINT', 'SIGTERM'])
  })

  test('terminates the program when the lock is lost', async () => {
    const holder = start(
      'lock /x/a --',
      process.execPath,
      '-e',
      'process.stdin.resume(), console.log("runs")',
    )
    await holder.printed('runs')
    await server.client.delete({ prefix: '/x/a/' })
    expect(await holder.ended).toMatchObject(failure(1, 'the lock /x/a is lost'))
  })

  /** A shell script whose subprocess keeps stdout open until SIGTERM. */
  const SCRIPT = `sh -c "trap \\"echo ended; exit\\" TERM; echo runs; while :; do sleep 0.05; done"; :`

  test('terminates descendant processes when the lock is lost', async () => {
    const holder = start('lock /x/a -- sh -c', SCRIPT)
    await holder.printed('runs')
    await server.client.delete({ prefix: '/x/a/' })
    expect(await holder.ended).toMatchObject({ code: 1, stdout: expect.stringContaining('ended') })
  })

  test.runIf(hasTerminals())('terminates descendant processes when run on a terminal', async () => {
    const script = `: </dev/tty && ${SCRIPT}`
    const line = `${process.execPath} ${builtProgram('main')} lock /x/a -- sh -c '${script}'; read _`
    const log = join(temporaryDirectory(), 'typescript')
    const terminal = startProgram('script', ['-qec', line, log], variables())
    await terminal.printed('runs')
    await server.client.delete({ prefix: '/x/a/' })
    expect(await terminal.printed('is lost')).toContain('ended')
  })

  test('terminates the child if the lock process is killed', async () => {
    const traps = 'trap "echo passed on" INT; trap "echo ended; exit" TERM'
    const holder = start('lock /x/a -- sh -c', `${traps}; echo runs; while :; do sleep 0.05; done`)
    await holder.printed('runs')
    // Make sure that the watchdog process is running before sending SIGKILL. Signal forwarding is
    // set up after the watchdog, so wait for a forwarded signal.
    holder.child.kill('SIGINT')
    await holder.printed('passed on')
    holder.child.kill('SIGKILL')
    expect((await holder.ended).stdout).toContain('ended')
  })

  test('holds the lock after SIGTERM until all descendant processes exit', async () => {
    const cleanUp = 'sleep 0.5; kill -0 $0 && echo still held; exit'
    const step = `sh -c 'trap "${cleanUp}" TERM; echo runs; while :; do sleep 0.05; done' $PPID`
    const holder = start('lock /x/a -- sh -c', `trap 'exit 3' TERM; ${step} & wait`)
    await holder.printed('runs')
    holder.child.kill('SIGTERM')
    expect(await holder.ended).toMatchObject({ code: 3, stdout: 'runs\nstill held\n' })
  })

  test('reports an error if the program does not exist', async () => {
    expect(await run('lock /x/a -- nowhere')).toMatchObject(failure(1, 'no such program'))
  })
})

test.each([
  ['lock', 'lock /x/a'],
  ['watch', 'watch a --rev REVISION'],
])(
  'the %s command and its child process ignore SIGHUP when not run on a terminal',
  async (_, line) => {
    const { revision } = await server.client.put('a', '1')
    const { child, printed } = start(
      `${line.replace('REVISION', String(revision))} -- sh -c`,
      'kill -HUP $PPID $$; read _; echo survived',
    )
    child.stdin.end('\n')
    await printed('survived')
    expect(child.signalCode).toBeNull()
  },
)

describe('snapshot save', () => {
  const isIntact = (bytes: Buffer): boolean =>
    createHash('sha256').update(bytes.subarray(0, -32)).digest().equals(bytes.subarray(-32))

  test('follows and preserves symlinks, including dangling ones', async () => {
    const folder = temporaryDirectory()
    symlinkSync('backup.db', join(folder, 'today'))
    symlinkSync(join(folder, 'today'), join(folder, 'latest'))
    for (const _ of ['new', 'replaced']) await outputOf(`snapshot save ${join(folder, 'latest')}`)
    expect(isIntact(readFileSync(join(folder, 'backup.db')))).toBe(true)
    expect(readlinkSync(join(folder, 'today'))).toBe('backup.db')
    expect(readdirSync(folder).toSorted()).toEqual(['backup.db', 'latest', 'today'])
  })

  test('streams to a named pipe through a symlink', async () => {
    const [pipe, link] = ['pipe', 'link'].map((name) => join(temporaryDirectory(), name))
    execFileSync('mkfifo', [pipe!])
    symlinkSync(pipe!, link!)
    const [bytes] = await Promise.all([readFile(pipe!), outputOf(`snapshot save ${link}`)])
    expect(isIntact(bytes)).toBe(true)
    expect(statSync(link!).isFIFO()).toBe(true)
  })

  test.runIf(process.platform === 'linux')(
    'writes only snapshot data when saving to stdout',
    async () => {
      const link = join(temporaryDirectory(), 'stdout')
      symlinkSync('/proc/self/fd/1', link)
      expect(isIntact(Buffer.from(await outputOf(`snapshot save ${link}`), 'latin1'))).toBe(true)
      const { child, ended } = start(`snapshot save ${link}`)
      child.stdout.destroy()
      expect(await ended).toMatchObject(failure(1, 'is incomplete'))
    },
  )
})

test(
  'the member, snapshot and status commands work against a real cluster',
  { timeout: 120_000 },
  async () => {
    await using cluster = await startCluster({ size: 2, flags: ['--strict-reconfig-check=false'] })
    const [first, second] = cluster.members
    const at = `--endpoints=${first!.address}`
    // Poll, because one slow disk write during startup makes `status` show a warning for up to a
    // minute.
    await expect
      .poll(() => outputOf(`${at} status`), { timeout: 75_000 })
      .toMatch(/ leader .*The cluster is healthy/s)

    const [url, moved] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
    const added = await outputOf(`${at} member add new --learner --peer-urls=${url}`)
    expect(added).toMatch(new RegExp(`^ETCD_INITIAL_CLUSTER=".*new=${url}`, 'm'))
    const id = /Member +(\w+) added as learner/.exec(added)![1]
    expect(await run(`${at} member promote ${id}`)).toMatchObject(failure(1, 'in sync with leader'))
    expect(await outputOf(`${at} member update ${id} --peer-urls=${moved} -w json`)).toContain(
      moved,
    )
    expect(await outputOf(`${at} member remove ${id}`)).toContain(`${id} removed from cluster`)

    const file = join(cluster.directory, 'backup.db')
    expect(await outputOf(`${at} snapshot save ${file}`)).toBe(`Snapshot saved at ${file}\n`)
    expect(await outputOf(`snapshot status ${file} -w json`)).toContain('"totalKey"')
    expect(statSync(file).mode & 0o777).toBe(0o600)
    const saved = readFileSync(file)

    await second!.kill()
    expect(await run(`${at} status`)).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/no answer.*CRITICAL/s),
    })
    const again = await run(
      `snapshot save ${file} --endpoints=${second!.address} --command-timeout=100ms`,
    )
    expect(again).toMatchObject(failure(1, 'was not written'))
    expect(readFileSync(file).equals(saved)).toBe(true)
    expect(readdirSync(cluster.directory).filter((name) => name.endsWith('.part'))).toEqual([])
  },
)

test.each([
  ['user add root --interactive=false', 'secret \n'],
  ['user add root', 'secret \nsecret \n'],
])(
  'logs in with a piped password that has a trailing space (user created by "%s")',
  async (line, input) => {
    await using own = await startServer({ listen: ['127.0.0.1:0'] })
    const at = `--endpoints=${own.addresses[0]}`
    expect(await run(`${line} ${at}`, input)).toMatchObject({ code: 0 })
    expect(await run(`auth enable ${at}`)).toMatchObject({ code: 0 })
    expect(await run(`get k --user root ${at}`, input)).toMatchObject({ code: 0 })
    expect((await run(`get k --user root ${at}`, 'wrong \n')).stderr).toContain(
      'authentication failed',
    )
  },
)

test('status shows a leader priority of 0', async () => {
  const location = mkdtempSync(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rmSync(location, { recursive: true }))
  await using own = await startEmbedded({
    location,
    leaderPriority: 0,
    listenClients: ['127.0.0.1:0'],
  })
  expect((await run(`status --endpoints=${own.addresses[0]}`)).stdout).toMatch(
    /PRIORITY[^]*leader.* 0[ |]*\n/,
  )
  expect((await run('status -w json')).stdout).not.toContain('leaderPriority')
})
