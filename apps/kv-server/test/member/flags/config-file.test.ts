import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LONG } from '@coracle/tooling-vitest/long'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { resolveConfig, type ServerConfig } from '../../../src/member/config/config.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { builtProgram } from '../../support/members.ts'

let directory: string
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'coracle-config-'))
})
afterAll(() => rmSync(directory, { recursive: true, force: true }))

function file(text: string | Uint8Array): string {
  const path = join(directory, 'etcd.yml')
  writeFileSync(path, text)
  return path
}

function read(
  text: string | Uint8Array,
  args: readonly string[] = [],
  env: Record<string, string> = {},
): { config: ServerConfig; warnings: readonly string[] } {
  const line = parseCommandLine([`--config-file=${file(text)}`, ...args], env)
  if (line.type !== 'run') throw new Error(line.type)
  return { config: resolveConfig(line.settings), warnings: line.warnings }
}

describe('--config-file', () => {
  test('accepts an alias in a list, and a comma in a common name', () => {
    const path = file(
      "name: &name a\npeer-transport-security: { allowed-cn: [*name, 'Acme, Inc.'] }",
    )
    expect(parseCommandLine([`--config-file=${path}`], {})).toMatchObject({
      settings: { 'peer-cert-allowed-cn': ['a', 'Acme, Inc.'] },
    })
  })

  test("accepts etcd's configuration keys and uses defaults for empty values", () => {
    const { config, warnings } = read(`
# This is the configuration file for the etcd server.
name: 'infra0'
data-dir: /var/lib/etcd
wal-dir:
snapshot-count: 20000
heartbeat-interval: 50
election-timeout: 600
quota-backend-bytes: 0
listen-peer-urls: https://127.0.0.1:2380
listen-client-urls: https://127.0.0.1:2379
cors:
initial-advertise-peer-urls: https://127.0.0.1:2380
advertise-client-urls: https://127.0.0.1:2379
discovery:
initial-cluster: infra0=https://127.0.0.1:2380
initial-cluster-token: 'etcd-cluster'
initial-cluster-state: 'new'
strict-reconfig-check: false
proxy: 'off'
client-transport-security:
  cert-file: /c.pem
  key-file: /c-key.pem
  client-cert-auth: true
  trusted-ca-file: /ca.pem
  auto-tls: false
peer-transport-security:
  cert-file: /p.pem
  key-file: /p-key.pem
  client-cert-auth: true
  trusted-ca-file: /ca.pem
  allowed-cn: [member, other]
  allowed-hostname:
log-level: debug
log-outputs: [stderr]
force-new-cluster: false
auto-compaction-mode: periodic
auto-compaction-retention: "2"
cipher-suites: [
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
]
tls-min-version: 'TLS1.2'
tls-max-version: 'TLS1.3'
grpc-keepalive-timeout: 20000000000
watch-progress-notify-interval: 5s
`)
    expect(warnings).toEqual([])
    expect(config).toMatchObject({
      name: 'infra0',
      snapshotEntries: 20_000,
      heartbeatMs: 50,
      autoCompaction: { mode: 'periodic', retentionMs: 7_200_000 },
      api: {
        cluster: { strictReconfigCheck: false },
        auth: { clientCertificates: true },
        keepaliveTimeoutMs: 20_000,
        limits: { watchProgressIntervalMs: 5_000 },
      },
      clientTls: {
        certFile: '/c.pem',
        requiresCertificate: true,
        ciphers: 'ECDHE-RSA-AES128-GCM-SHA256:ECDHE-RSA-AES256-GCM-SHA384',
      },
      peerTls: { certFile: '/p.pem', allowedCommonNames: ['member', 'other'] },
    })
  })

  test("accepts etcd's nested sections for discovery", () => {
    const { config } = read(`
name: infra0
discovery-config:
  token: T
  endpoints: [http://10.0.0.9:2379, http://10.0.0.8:2379]
  request-timeout: 3000000000
  secure: { cacert: /ca.pem, insecure-skip-tls-verify: true }
  auth: { username: root, password: secret }
`)
    expect(config.discovery).toMatchObject({
      token: 'T',
      requestTimeoutMs: 3_000,
      trustedCaFile: '/ca.pem',
      verifiesCertificates: false,
      user: { name: 'root', password: 'secret' },
    })
    expect(config.discovery?.endpoints).toHaveLength(2)
  })

  test('parses a deprecated duration setting as nanoseconds', () => {
    const text = 'experimental-watch-progress-notify-interval: 5000000000'
    expect(read(text).config.api.limits?.watchProgressIntervalMs).toBe(5_000)
  })

  test('overrides all flags and environment variables', () => {
    const { config, warnings } = read('name: in-file', ['--heartbeat-interval=50'], {
      ETCD_NAME: 'in-env',
    })
    expect(config).toMatchObject({ name: 'in-file', heartbeatMs: 100 })
    const path = join(directory, 'etcd.yml')
    expect(warnings).toEqual([
      `ETCD_NAME is ignored: --config-file=${path} is set`,
      `--heartbeat-interval is ignored: --config-file=${path} is set`,
    ])
  })

  test('can be set by an environment variable', () => {
    const line = parseCommandLine([], { ETCD_CONFIG_FILE: file('name: in-file') })
    expect(line).toMatchObject({ settings: { name: 'in-file' } })
  })

  test.each(['', '# nothing', '---\n'])('warns about an empty file: %j', (text) => {
    const { config, warnings } = read(text)
    expect(config.name).toBe('default')
    expect(warnings).toEqual([expect.stringContaining('is empty: all flags have their default')])
  })

  test.each([
    ['name: a\ndebug: true', ':2: debug has no effect: use --log-level=debug'],
    ['name: a\nnmae: b', ':2: unknown key nmae is ignored: did you mean name?'],
    ['name: a\nsecure:\n  cert: x', ':2: unknown key secure is ignored'],
    [
      'name: a\nclient-transport-security:\n  ca-file: x',
      ':3: unknown key ca-file is ignored: did you mean trusted-ca-file?',
    ],
    [
      'name: a\npeer-transport-security:\n  peer-client-cert-auth: true',
      ':3: unknown key peer-client-cert-auth is ignored: did you mean client-cert-auth?',
    ],
    ['name: a\nsocket-options:\n  reuse-port: false', ':3: socket-reuse-port has no effect'],
    ['name: b\nname: a', ':2: duplicate key name: the last value is used'],
    ['name: a\n---\nname: b', ':2: only the first document is used'],
  ])('warns about ignored settings instead of failing: %j', (text, why) => {
    const { config, warnings } = read(text)
    expect(config.name).toBe('a')
    expect(warnings).toEqual([expect.stringContaining(why)])
  })

  test('accepts the same YAML syntax as etcd', () => {
    const { config, warnings } = read(`
Name: 007
initial-cluster-token: &token 1e3
peer-transport-security: &same { cert-file: /c.pem, key-file: /k.pem }
client-transport-security: *same
strict-reconfig-check: no
pre-vote: off
heartbeat-interval: 50.0
log-level: INFO
listen-client-urls: https://127.0.0.1:2379
`)
    expect(warnings).toEqual([])
    expect(config).toMatchObject({
      name: '007',
      clusterToken: '1e3',
      api: { cluster: { strictReconfigCheck: false } },
      preVote: false,
      heartbeatMs: 50,
      clientTls: { certFile: '/c.pem' },
    })
  })

  const TEXT = 'name: größer\nheartbeat-interval: 50\n'
  const utf16 = Buffer.from(TEXT, 'utf16le')
  test.each<[string, string | Uint8Array]>([
    ['UTF-8 with a byte order mark', `\uFEFF${TEXT}`],
    ['UTF-16LE', Buffer.concat([Uint8Array.of(0xff, 0xfe), utf16])],
    ['UTF-16BE', Buffer.concat([Buffer.of(0xff, 0xfe), utf16]).swap16()],
    ['CRLF', TEXT.replaceAll('\n', '\r\n')],
    ['CR', TEXT.replaceAll('\n', '\r')],
  ])('supports common encodings and line endings: %s', (_, saved) => {
    const { config, warnings } = read(saved)
    expect(config).toMatchObject({ name: 'größer', heartbeatMs: 50 })
    expect(warnings).toEqual([])
  })

  test('rejects UTF-16 without a byte order mark', () => {
    expect(() => read(Buffer.from('name: a\n', 'utf16le'))).toThrow('save the file as UTF-8')
  })

  test('includes the line number in encoding errors', () => {
    expect(() => read(Buffer.from('heartbeat-interval: 50\nname: größer\n', 'latin1'))).toThrow(
      /etcd\.yml cannot be read: invalid UTF-8 in line 2: save the file as UTF-8$/,
    )
  })

  test.each([
    ['peer-transport-security: yes', ':1: peer-transport-security must be a mapping'],
    ['discovery-config:\n  auth: root', ':2: auth must be a mapping'],
    [
      '\nheartbeat-interval: soon',
      ":2: heartbeat-interval: must be a whole number from 1 to 10000, not 'soon'",
    ],
    ['name: { a: b }', ':1: name must be a value or a list of values'],
    ['name: [', ':1: '],
    ['client-transport-security: *typo', ':1: the alias has no anchor'],
    ['name: a\n<<: { name: b }', ':2: << conflicts with an earlier key'],
    ['<<: text', ':1: << must refer to another mapping'],
    ['peer-transport-security: &a { <<: *a }', ':1: << must refer to another mapping'],
    ["peer-transport-security: { allowed-cn: [''] }", ':1: peer-cert-allowed-cn has only empty'],
    ["client-transport-security: { allowed-hostname: ['a,b'] }", 'contains a comma'],
    ['listen-client-urls: &a [*a]', ':1: listen-client-urls must be a value or a list'],
    ['client-transport-security: { crl-file: a }', 'would revoke no certificate here'],
    ['- name', 'must be a mapping of names to values'],
    ['config-file: other.yml', 'is not allowed in a configuration file'],
    ['discovery: https://discovery.etcd.io/x', ':1: discovery is not supported'],
  ])('rejects the invalid file %j and reports the line number', (text, message) => {
    expect(() => read(text)).toThrow(message)
  })

  test('exits with code 1 if the file is unreadable or invalid', LONG, () => {
    const run = (path: string): object =>
      spawnSync(process.execPath, [builtProgram('main'), `--config-file=${path}`], {
        encoding: 'utf8',
      })
    expect(run('/nowhere.yml')).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(
        /^coracle: the configuration file cannot be read: .*ENOENT.*\n$/,
      ),
    })
    const path = file('- name')
    expect(run(path)).toMatchObject({
      status: 1,
      stderr: `coracle: ${path} must be a mapping of names to values\n`,
    })
  })
})

test.each([
  '<<: { <<: { name: a } }',
  '<<: [{ name: a }, { name: b }]',
  '<<: { name: b }\nname: a',
  'name: a\n<<: { name: a }',
  '<<: { name: b, name: a }',
])('a merge key yields to explicit keys and to earlier sources: %j', (text) => {
  expect(read(text)).toMatchObject({ config: { name: 'a' }, warnings: [] })
})

test('an allowlist that is an empty string causes a warning', () => {
  const { warnings } = read("client-transport-security: { allowed-cn: '' }")
  expect(warnings).toEqual([expect.stringContaining('every name is allowed')])
})
