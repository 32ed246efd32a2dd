/**
 * Runs the same admin commands with coracle and etcdctl against separate servers, and compares the
 * output.
 */
import { execFileSync } from 'node:child_process'
import { type EmbeddedServer, startServer } from '@coracle/etcd-api'
import { type Ended, startProgram } from '@coracle/tooling-processes/program'
import { isInstalled } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { runInProcess } from './in-process.ts'

interface Step {
  readonly line: string
  readonly input?: string
  readonly fails?: true
  /**
   * The expected output in etcdctl 3.7's format. If set, the comparison is skipped for older
   * etcdctl versions.
   */
  readonly since37?: RegExp
}

let servers: readonly [ours: EmbeddedServer, theirs: EmbeddedServer]
let is37: boolean

/** Strips output that varies between servers or runs. */
function comparable({ code, stdout }: Ended): { hasFailed: boolean; stdout: string } {
  const text = stdout
    .replaceAll(/127\.0\.0\.1:\d+/g, 'ADDRESS')
    .replaceAll(/[\d.]+(?:\xc2\xb5s|ms)\b|(?<=took\W+)[\d.]+s/gi, 'TIME')
    .replaceAll(/\b(?:[\da-f]{13,16}|\d{13,20})\b/g, (id) =>
      id.startsWith('0'.repeat(12)) ? id : 'ID',
    )
    .replaceAll(/(?<=remaining\(|"ttl":|"TTL" : )(?:600|5\d\d)/g, '600')
    // Go's protobuf library deliberately randomises whitespace.
    .replaceAll(/ +alarm:(\w+) ?/g, ' alarm:$1')
    // Ignore table borders, which differ between etcdctl 3.4 and 3.7.
    .replaceAll(/^(?:\+-|\xe2\x94[\x8c\x9c\x94]).*\n/gm, '')
    .replaceAll(/ *(?:\||\xe2\x94\x82) */g, '|')
  return { hasFailed: code !== 0, stdout: text }
}

async function compare(steps: readonly (string | Step)[]): Promise<void> {
  for (const step of steps) {
    const {
      line,
      input = '',
      fails = false,
      since37,
    } = typeof step === 'string' ? ({ line: step } as Step) : step
    const args = ({ addresses }: EmbeddedServer): string[] => [
      `--endpoints=${addresses[0]}`,
      '--command-timeout=30s',
      '--dial-timeout=30s',
      ...line.split(' ').map((word) => (word === '""' ? '' : word)),
    ]
    const etcdctl = startProgram('etcdctl', args(servers[1]))
    etcdctl.child.stdin.on('error', () => {}).end(input)
    const ended = await runInProcess(args(servers[0]), input)
    const [ours, theirs] = [comparable(ended), comparable(await etcdctl.ended)]
    expect.soft(ours.hasFailed, `${line}\n${ended.stderr}`).toBe(fails)
    if (since37) expect.soft(ours.stdout, line).toMatch(since37)
    if (is37 || !since37) expect.soft(ours, line).toEqual(theirs)
  }
}

async function onBoth(prepare: (server: EmbeddedServer) => Promise<unknown>): Promise<void> {
  await Promise.all(servers.map(prepare))
}

describe.runIf(isInstalled('etcdctl'))('etcdctl compatibility', () => {
  beforeAll(async () => {
    const start = () => startServer({ listen: ['127.0.0.1:0'], auth: { bcryptCost: 4 } })
    servers = [await start(), await start()]
    const [, minor] = /version: 3\.(\d+)/.exec(execFileSync('etcdctl', ['version']).toString())!
    is37 = Number(minor) >= 7
  })
  afterAll(() => onBoth((server) => server.close()))

  test('txn and compaction print the same output as etcdctl', async () => {
    const all = 'put "a \\"b\\xff\\u00e9\\101" "ü  ü"\nput b 1 --prev-kv\ndel c\nget "" --prefix\n'
    await compare([
      { line: 'txn', input: `create("b") = "0"\n\n${all}\nget b\n\n` },
      { line: 'txn -i', input: 'val("b") != "1"\nver("b") > "0"\n\nput b 2\n\n get b \n\n' },
      {
        line: 'txn -w fields',
        input: `mod("b") < "9"\n\n${all}\n\n`,
        since37: /"Succeeded" : true\n.*"Deleted" : 0\n/s,
      },
      {
        line: 'txn -w json',
        input: "\nput s '3 \\n'\nget s\n\n\n",
        since37: /"succeeded":true,"responses":\[{"Response":{"response_put":.*"value":"MyBcbg=="/,
      },
      { line: 'txn', input: '\nput b 4\n', fails: true },
      { line: 'txn', input: 'mod(b) = 1\n\n\n\n', fails: true },
      { line: 'txn', input: '\nwatch b\n\n\n', fails: true },
      'get b',
      'compact 2',
      'compaction --physical 3',
      { line: 'compaction 3', fails: true },
    ])
  })

  test('the lease commands print the same output as etcdctl', async () => {
    await compare([
      'lease list -w json',
      'lease grant 600',
      'lease grant 600 -w json',
      'lease grant 600 -w fields',
    ])
    await onBoth(async ({ client }) => {
      for (const id of await client.leases.list()) await client.leases.revoke(id)
      await client.raw.call('etcdserverpb.Lease/LeaseGrant', { ID: 0xab, TTL: 600 })
      await client.put('leased', '', { lease: 0xabn })
    })
    await compare([
      'lease list',
      'lease list -w json',
      'lease list -w fields',
      'lease keep-alive --once ab',
      'lease keep --once ab -w json',
      'lease keep-alive --once ab -w fields',
      'lease timetolive ab',
      'lease time ab --keys',
      'lease timetolive ab -w json',
      'lease timetolive ab --keys -w json',
      'lease timetolive ab --keys -w fields',
      'lease revoke ab',
      { line: 'lease revoke ab', fails: true },
      'lease timetolive ab',
      'lease keep-alive ab',
      { line: 'lease keep-alive --once ab', fails: true },
    ])
  })

  test('endpoint, defrag and move-leader print the same output as etcdctl', async () => {
    const status =
      /^ADDRESS, ID, 3\.[\d.]+, [\d.]*, [\d.]+ k?B, [\d.]+ k?B, \d+%, [\d.]+ G?B, true, false, \d+, \d+, \d+, , , false\n$/
    await compare([
      {
        line: 'endpoint health',
        since37: /^ADDRESS is healthy: successfully committed proposal: took = TIME\n$/,
      },
      'endpoint --cluster health -w json',
      'endpoint health -w table',
      'endpoint health -w fields',
      { line: 'endpoint status', since37: status },
      {
        line: 'end stat -w table',
        since37: /^\|ENDPOINT\|ID\|VERSION\|STORAGE VERSION\|DB SIZE\|IN USE\|/,
      },
      {
        line: 'endpoint status -w json',
        since37: /^\[{"Endpoint":"ADDRESS","Status":{"header":{.*"dbSizeQuota":/,
      },
      { line: 'endpoint status -w fields', since37: /"Errors" : \[]\n"Endpoint" : "ADDRESS"\n/ },
      { line: 'endpoint hashkv --rev 4', since37: /^ADDRESS, \d+, 4\n$/ },
      { line: 'endpoint hashkv -w table', since37: /^\|ENDPOINT\|HASH\|HASH REVISION\|\n/ },
      {
        line: 'endpoint hashkv -w json',
        since37: /"HashKV":{"header":.*"hash":\d+,"compact_revision":3,/,
      },
      { line: 'endpoint hashkv -w fields', since37: /"Hash" : \d+\n"HashRevision" : \d+\n\n$/ },
      { line: 'endpoint hashkv --rev 99', fails: true },
      {
        line: 'defrag --cluster',
        since37: /^Finished defragmenting etcd member\[(http:\/\/)?ADDRESS]\. took TIME\n$/,
      },
      { line: 'move-leader 1', fails: true },
    ])
  })

  test('the alarm commands print the same output as etcdctl', async () => {
    const raise = () =>
      onBoth(({ client }) =>
        client.raw.call('etcdserverpb.Maintenance/Alarm', { action: 1, memberID: 7, alarm: 1 }),
      )
    await raise()
    await compare([
      'alarm list',
      'alarm list -w json',
      'alarm list -w fields',
      {
        line: 'endpoint health -w json',
        fails: true,
        since37: /"health":false,"took":"TIME","error":"Active Alarm\(s\): NOSPACE "/,
      },
      'alarm disarm',
      'alarm list',
    ])
    await raise()
    await compare(['alarm disarm -w json'])
  })

  test('the user, role and auth commands print the same output as etcdctl', async () => {
    const [root, ann] = ['--user=root:a:b', '--user=ann:two']
    await compare([
      { line: 'auth enable', fails: true },
      'user add root:a:b',
      { line: 'user add ann --interactive=false', input: 'one\n' },
      'user add bob --new-user-password=b -w json',
      'user add cert --no-password -w fields',
      { line: 'user add ann:again', fails: true },
      'role add app',
      'role grant-permission app --prefix readwrite app/',
      'role grant app READ a c',
      'role grant-permission app write z --from-key',
      'role grant-permission app read one -w json',
      'role grant-permission app read "" --prefix',
      { line: 'role grant-permission app all k', fails: true },
      'role get app',
      'role get app -w json',
      'role get app -w fields',
      'user grant ann app',
      'user get ann',
      'user get ann -w json',
      'user get ann --detail',
      'role revoke-permission app one',
      'role revoke app a c',
      'role revoke-permission app z --from-key',
      'role revoke-permission app "" --prefix',
      'auth enable',
      {
        line: `${root} auth status`,
        since37: /^Authentication Status: true\nAuthRevision: \d+\n$/,
      },
      {
        line: `${root} role get root`,
        since37: /^Role root\nKV Read:\n\t\[, <open ended>\nKV Write:\n/,
      },
      { line: `${root} user passwd ann --interactive=false`, input: 'two\n' },
      `${ann} put app/k v`,
      { line: `${ann} user list`, fails: true },
      { line: 'user list', fails: true },
      `${root} user list`,
      `${root} role list`,
      `${root} auth disable`,
      { line: 'role list -w fields', since37: /\n"Roles" : "app" "root"\n$/ },
      'user revoke-role ann app',
      'user del ann',
      'role delete app',
      'user list -w json',
    ])
  })
})
