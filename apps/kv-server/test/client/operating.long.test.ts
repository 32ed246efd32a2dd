/** Tests admin command behaviour not covered by the etcdctl output comparison. */
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type EmbeddedServer, startCluster, startServer } from '@coracle/etcd-api'
import { type Ended, type Program, startProgram } from '@coracle/tooling-processes/program'
import { hasTerminals, until } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { COMMANDS } from '../../src/commands.ts'
import { builtProgram } from '../support/members.ts'
import { runInProcess } from './in-process.ts'

const PATIENT = '--command-timeout=30s --dial-timeout=30s'

let server: EmbeddedServer
beforeAll(async () => {
  server = await startServer({ listen: ['127.0.0.1:0'], auth: { bcryptCost: 4 } })
})
afterAll(() => server.close())

function toArguments(line: string, endpoints = server.addresses[0]): string[] {
  return `--endpoints=${endpoints} ${PATIENT} ${line}`.split(' ')
}

function run(line: string, input?: string): Promise<Ended> {
  return runInProcess(toArguments(line), input)
}

function start(line: string): Program {
  return startProgram(process.execPath, [builtProgram('main'), ...toArguments(line)])
}

test.each([
  ['txn', '\nput half done\n', 'the transaction is incomplete'],
  ['txn', 'mod("k") >= "1"\n\n\n\n', 'mod("k") >= "1": the operator must be'],
  ['txn', 'mod("k") = "9223372036854775808"\n\n\n\n', 'is not an integer'],
  ['txn', '\nput half "done\n\n\n', 'a quote is not closed'],
  ['txn', '\nput half "\\q"\n\n\n', 'invalid escape sequence'],
  ['txn', '\nput half\n\n\n', 'put needs a value'],
  ['txn', '\nget k --prefx\n\n\n', 'did you mean --prefix?'],
  ['user add half', 'one\ntwo\n', 'given passwords are different'],
  ['user add half:', '', 'empty password'],
  ['user add half --interactive=false', '', 'empty password'],
  ['user add half --interactive=false', 'two words\n', 'cannot contain spaces'],
  ['user add :secret', '', 'must not be empty'],
  ['lease grant 1m', '', 'the TTL must be a whole number'],
  ['user g', '', 'choose one of user add, user delete'],
  ['elect e', '', 'either a proposal or --listen'],
  ['elect -l e me', '', 'either a proposal or --listen'],
  ['get k --endpoints=,', '', 'At least one endpoint'],
])(
  'command "%s" with input %j fails with a usage error and changes nothing',
  async (line, input, text) => {
    expect(await run(line, input)).toEqual({
      code: 2,
      stdout: '',
      stderr: expect.stringContaining(text),
    })
    expect([await server.client.get('half'), await server.client.users.list()]).toEqual([null, []])
  },
)

test.each([
  ['user passwd ann --new-user-password=secret', "'--new-user-password=***', see --help"],
  ['get k --usr=ann:secret', "'--usr=***': did you mean --user?"],
  ['get k -uann:secret', "'-uann:***', see --help"],
])('redacts the password in the error for %s', async (line, text) => {
  expect((await run(line)).stderr).toBe(`coracle: unknown option ${text}\n`)
})

test.each(['endpoint health', 'endpoint status', 'defrag'])(
  '%s reports a failure even if stdout is closed',
  async (line) => {
    const missing = `unix://${join(tmpdir(), `coracle-test-${randomUUID()}`)}`
    const { child, ended } = start(`${line} --endpoints=${missing} --command-timeout=500ms`)
    child.stdout.destroy()
    expect(await ended).toMatchObject({ code: 1, stderr: expect.stringContaining(missing) })
  },
)

test('txn supports lease comparisons', async () => {
  const lease = await server.client.leases.grant(600)
  await server.client.put('leased', '', { lease })
  const input = (id: bigint) => `lease("leased") = "${id.toString(16)}"\n\n\n\n`
  expect((await run('txn', input(lease.id))).stdout).toBe('SUCCESS\n')
  expect((await run('txn', input(1n))).stdout).toBe('FAILURE\n')
})

test('lease keep-alive runs until the lease is revoked', async () => {
  // Keep the lease alive from the test too, so that it does not expire while the command starts.
  await using lease = await server.client.lease(6)
  const { id } = lease
  const { printed, ended } = start(`lease keep-alive ${id.toString(16)}`)
  const renewed = `lease ${id.toString(16).padStart(16, '0')} keepalived with TTL(6)\n`
  await printed(renewed + renewed)
  await lease.revoke()
  expect(await ended).toMatchObject({ code: 0, stdout: expect.stringMatching(/or revoked\.\n$/) })
})

test('elect --listen prints each new leader', async () => {
  const listener = start('elect -l /x/e')
  const first = start('elect /x/e one')
  const one = await first.printed('one\n')
  await listener.printed(one)
  const second = start('elect /x/e two')
  await until('the second waits', async () => {
    return (await server.client.range({ prefix: '/x/e/' })).count === 2 || null
  })
  first.child.kill('SIGINT')
  expect(await first.ended).toEqual({ code: 0, stdout: one, stderr: '' })
  const two = await second.printed('two\n')
  await listener.printed(two)
  await server.client.delete({ prefix: '/x/e/' })
  expect(await second.ended).toMatchObject({ code: 1, stderr: expect.stringContaining('is lost') })
  listener.child.kill('SIGTERM')
  expect(await listener.ended).toEqual({ code: 0, stdout: one + two, stderr: '' })
  expect(one).toMatch(/^\/x\/e\/[\da-f]+\none\n$/)
})

test('move-leader, endpoint and defrag handle multiple endpoints', async () => {
  await using cluster = await startCluster({ listen: ['127.0.0.1:0'] })
  const leader = await cluster.leader()
  const [next, third] = cluster.members.filter((member) => member !== leader)
  const at = (...members: (typeof next)[]) =>
    members.map((each) => `${each!.endpoints[0]},`).join('')
  const { memberId } = await next!.client.status()
  const move = `move-leader ${memberId.toString(16)}`
  expect(await runInProcess(toArguments(move, at(third)))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('no leader endpoint given'),
  })
  const all = at(third, leader, next)
  expect((await runInProcess(toArguments(move, all))).stdout).toMatch(
    new RegExp(`^Leadership transferred from [\\da-f]+ to ${memberId.toString(16)}\n$`),
  )
  expect(await cluster.leader()).toBe(next)

  const [down, up] = [third!.endpoints[0]!, next!.endpoints[0]!]
  await third!.stop()
  for (const [line, failure] of [
    ['endpoint health', /is unhealthy: .*\nError: unhealthy cluster\n$/],
    ['endpoint status', /^Failed to get the status of endpoint/],
    ['defrag', /^Failed to defragment etcd member/],
  ] as const) {
    // The short timeout makes the request to the stopped member fail quickly. Retry in case the
    // healthy member also times out.
    const ended = await until(`${line} reaches one member`, async () => {
      const result = await runInProcess(
        toArguments(`${line} --command-timeout=300ms`, `${down},${up}`),
      )
      return result.stdout.includes(up) ? result : null
    })
    expect(ended).toMatchObject({ code: 1, stderr: expect.stringMatching(failure) })
    expect([ended.stdout.includes(down), ended.stderr.includes(down)]).toEqual([false, true])
  }
})

describe('with authentication', () => {
  beforeAll(async () => {
    await server.client.users.add({ name: 'root', password: 'secret' })
    await server.client.roles.add('root')
    expect(await run('auth enable')).toMatchObject({ code: 0 })
  })

  test('reads the new password, login password and transaction from piped stdin', async () => {
    expect(await run('user add ann --user root', 'n w\nn w\nsecret\n')).toMatchObject({ code: 0 })
    expect((await run('txn --user ann', 'n w\n\n\n\n')).stdout).toBe('SUCCESS\n')
    expect((await run('put k --user root', 'secret\nvalue')).stdout).toBe('OK\n')
    expect(await run('endpoint health --user ann', 'n w\n')).toMatchObject({ code: 0 })
  })

  test.runIf(hasTerminals())(
    'prompts twice for a password on a terminal without echoing it',
    async () => {
      const folder = mkdtempSync(join(tmpdir(), 'coracle-test-'))
      onTestFinished(() => rmSync(folder, { recursive: true }))
      const line = [
        process.execPath,
        builtProgram('main'),
        ...toArguments('user add bob --user root'),
      ]
      const terminal = startProgram('script', ['-qec', line.join(' '), join(folder, 'typescript')])
      for (const [prompt, typed] of [
        ['Password of bob: ', 'hidden'],
        ['Type password of bob again for confirmation: ', 'hidden'],
        ['Password: ', 'secret'],
      ] as const) {
        await terminal.printed(prompt)
        terminal.child.stdin.write(`${typed}\r`)
      }
      expect((await terminal.ended).stdout).toMatch(/^(?:.*: \r\n){3}User bob created\r\n$/)
    },
  )
})

test('every command has help text', async () => {
  for (const [name, { mayFollowFlags }] of COMMANDS)
    if (mayFollowFlags && name !== 'snapshot')
      expect((await runInProcess(['help', name])).stdout).toContain(`coracle ${name}`)
})
