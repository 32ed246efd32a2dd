import { describe, expect, test } from 'vitest'
import { parseCommandLine, type Settings } from '../../../src/member/flags/parse.ts'

interface Parsed {
  readonly settings: Settings
  readonly warnings: readonly string[]
}

function parse(args: readonly string[], env: Record<string, string> = {}): Parsed {
  const line = parseCommandLine(args, env)
  if (line.type !== 'run') throw new Error(`not a run but ${line.type}`)
  return line
}

describe("etcd's flags", () => {
  test('have the same defaults as etcd', () => {
    expect(parse([]).settings).toMatchObject({
      name: 'default',
      'listen-client-urls': 'http://localhost:2379',
      'listen-peer-urls': 'http://localhost:2380',
      'initial-cluster-state': 'new',
      'initial-cluster-token': 'etcd-cluster',
      'heartbeat-interval': 100,
      'election-timeout': 1000,
      'snapshot-count': 0,
      'max-request-bytes': 1_572_864,
      'max-txn-ops': 128,
      'pre-vote': true,
      'unsafe-no-fsync': false,
      'log-level': 'info',
      'log-format': '',
      'peer-transport': 'tcp',
    })
  })

  test('accept --flag value, --flag=value and single-dash forms', () => {
    for (const args of [['--name', 'm1'], ['--name=m1'], ['-name', 'm1'], ['-name=m1']])
      expect(parse(args).settings.name).toBe('m1')
  })

  test('accept boolean flags with or without an explicit value', () => {
    expect(parse(['--unsafe-no-fsync']).settings['unsafe-no-fsync']).toBe(true)
    expect(parse(['--unsafe-no-fsync', '--name', 'x']).settings['unsafe-no-fsync']).toBe(true)
    expect(parse(['--pre-vote=false']).settings['pre-vote']).toBe(false)
    expect(parse(['--pre-vote=true']).settings['pre-vote']).toBe(true)
    expect(() => parse(['--pre-vote=perhaps'])).toThrow('must be true or false')
  })

  test('accept the same boolean values as strconv.ParseBool', () => {
    for (const text of ['1', 't', 'T', 'true', 'True', 'TRUE'])
      expect(parse([], { ETCD_UNSAFE_NO_FSYNC: text }).settings['unsafe-no-fsync']).toBe(true)
    for (const text of ['0', 'f', 'F', 'false', 'False', 'FALSE'])
      expect(parse([`--pre-vote=${text}`]).settings['pre-vote']).toBe(false)
    for (const text of ['yes', 'on', 'tRUE', ' true', '10'])
      expect(() => parse([`--pre-vote=${text}`])).toThrow('must be true or false')
    expect([...parse(['--feature-gates=AllAlpha=1']).settings['feature-gates']]).toEqual([
      ['AllAlpha', true],
    ])
  })

  test('take precedence over environment variables and log a warning', () => {
    const env = { ETCD_NAME: 'from-env', ETCD_HEARTBEAT_INTERVAL: '50' }
    expect(parse([], env).settings).toMatchObject({ name: 'from-env', 'heartbeat-interval': 50 })
    const { settings, warnings } = parse(['--name', 'from-flag'], env)
    expect(settings).toMatchObject({ name: 'from-flag', 'heartbeat-interval': 50 })
    expect(warnings).toEqual(['--name overrides ETCD_NAME'])
  })

  test('an empty environment variable counts as unset', () => {
    expect(parse([], { ETCD_HEARTBEAT_INTERVAL: '', ETCD_NAME: '' }).settings).toMatchObject({
      name: 'default',
      'heartbeat-interval': 100,
    })
  })

  test('warns about an unknown ETCD_ variable', () => {
    const { warnings } = parse([], { ETCD_UNKNOWN_THING: '1', HOME: '/' })
    expect(warnings).toEqual(['unrecognized environment variable ETCD_UNKNOWN_THING'])
  })
})

describe('rejects an invalid command line with a one-line error', () => {
  test.each([
    [['--foo'], "unknown option '--foo'"],
    [['--foo=bar'], "unknown option '--foo=bar'"],
    [['extra'], 'unknown command extra'],
    [['--name'], 'argument missing'],
    [['--heartbeat-interval', '0'], 'whole number from 1 to 10000'],
    [['--heartbeat-interval', '1e3'], 'whole number'],
    [['--snapshot-count=-1'], 'whole number of at least 0'],
    [['--corrupt-check-time=5'], 'must be a duration such as 30s'],
    [['--max-request-bytes', '0xg'], 'whole number'],
    [['--max-request-bytes', '-1'], 'whole number'],
    [['--quota-backend-bytes', '99999999999999999999'], 'whole number'],
    [['--log-level', 'loud'], 'must be debug, info, warn, error, panic or fatal'],
    [['--initial-cluster-state', 'old'], 'must be new or existing'],
    [['--warning-apply-duration', 'slow'], '--warning-apply-duration'],
    [['--peer-transport', 'pigeon'], 'must be tcp or grpc'],
  ])('rejects the arguments %j', (args, message) => {
    const refusal = errorMessageOf(() => parse(args))
    expect(refusal).toContain(message)
    expect(refusal).not.toContain('\n')
  })

  test('includes the variable name if an environment variable is invalid', () => {
    expect(errorMessageOf(() => parse([], { ETCD_ELECTION_TIMEOUT: 'x' }))).toBe(
      "ETCD_ELECTION_TIMEOUT: must be a whole number from 5 to 50000, not 'x'",
    )
  })
})

describe('etcd-compatible flag values', () => {
  test('accepts Go number syntax', () => {
    for (const text of [
      '4096',
      '0x1000',
      '0X1000',
      '4_096',
      '010000',
      '0o10000',
      '0b1000000000000',
    ])
      expect(parse([`--max-request-bytes=${text}`]).settings['max-request-bytes']).toBe(4096)
    for (const text of ['1__0', '_1', '08', '0x', '1e3', ''])
      expect(() => parse([`--max-request-bytes=${text}`])).toThrow('whole number')
  })

  test('log levels are case-insensitive, and an empty value selects the default', () => {
    expect(parse(['--log-level=INFO']).settings['log-level']).toBe('info')
    expect(parse(['--log-level=', '--log-format=']).settings).toMatchObject({
      'log-level': 'info',
      'log-format': '',
    })
  })

  test.each([
    ['--watch-progress-notify-interval=1ms', 100],
    ['--watch-progress-notify-interval=0', 600_000],
    ['--corrupt-check-time=1000h', 596 * 3_600_000],
    ['--bcrypt-cost=50', 31],
    ['--bcrypt-cost=1', 10],
    ['--auth-token-ttl=0', 300],
    ['--max-request-bytes=4294967295', 1 << 30],
    ['--max-concurrent-streams=0', 0xffff_ffff],
    ['--metrics=all', 'basic'],
  ])('replaces the invalid value in %s with %s and logs a warning', (arg, value) => {
    const { settings, warnings } = parse([arg])
    const name = arg.slice(2, arg.indexOf('=')) as keyof Settings
    expect(settings[name]).toBe(value)
    expect(warnings).toEqual([expect.stringMatching(`^--${name}: must be .*; using \\S+$`)])
  })
})

test('--help lists every flag', () => {
  const line = parseCommandLine(['--help', '--all'], {})
  if (line.type !== 'help') throw new Error('no help')
  for (const name of Object.keys(parse([]).settings)) expect(line.text).toContain(`--${name} `)
  expect(line.text).toContain('ETCD_DATA_DIR')
})

test('--version prints the version', () => {
  expect(parseCommandLine(['--version'], {})).toEqual({ type: 'version' })
})

function errorMessageOf(work: () => unknown): string {
  try {
    work()
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
  throw new Error('it was not refused')
}
