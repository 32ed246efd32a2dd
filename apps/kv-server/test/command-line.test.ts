/** Tests usage errors and help output. */
import { describe, expect, test } from 'vitest'
import { COMMAND_WORDS } from '../src/commands.ts'
import { parseCommandLine } from '../src/member/flags/parse.ts'

function errorMessageOf(...args: readonly string[]): string {
  try {
    parseCommandLine(args, {}, { commands: COMMAND_WORDS })
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
  throw new Error('it was not refused')
}

function helpOf(...args: readonly string[]): string {
  const line = parseCommandLine(args, {})
  if (line.type !== 'help') throw new Error('no help')
  return line.text
}

describe('suggests the closest match for an unknown flag', () => {
  test.each([
    ['--data-dri', '--data-dir'],
    ['--dataDir', '--data-dir'],
    ['--DATA_DIR', '--data-dir'],
    ['--data', '--data-dir'],
    ['-nmae=m1', '--name'],
    ['--listen-client-url', '--listen-client-urls'],
    ['--initial-clusters', '--initial-cluster'],
    ['--ca-file', '--trusted-ca-file or --peer-trusted-ca-file'],
    ['--etcd-data-dir', '--data-dir'],
  ])('for the unknown flag %s, suggests %s', (given, meant) => {
    expect(errorMessageOf(given)).toBe(
      `unknown option '${given.replace(/^-n/, '--n')}': did you mean ${meant}?`,
    )
  })

  test('suggests nothing if no flag is similar', () => {
    expect(errorMessageOf('--port=2379')).toBe("unknown option '--port=2379', see --help")
  })
})

describe('suggests a correction for an unknown command', () => {
  test.each([
    [
      ['start'],
      'unknown command start: `coracle [flags]` starts a member, and `coracle cluster` starts a local cluster; see coracle --help',
    ],
    [['clutser'], 'unknown command clutser: did you mean coracle cluster?'],
    [['check'], 'check is a command of etcdctl: etcdctl --endpoints=localhost:2379 check ...'],
    [
      ['--endpoints', 'a:1', 'downgrade', 'cancel', '-w', 'json'],
      expect.stringContaining('downgrade is a command of etcdctl'),
    ],
    [['gte', 'a', '--prefix'], 'unknown command gte: did you mean coracle get?'],
    [['--name=m1', 'cluster'], 'cluster must come first: coracle cluster ...'],
    [['--name', 'my', 'node'], 'unexpected argument node: quote values with spaces'],
    [['name=m1'], 'name=m1 is not a flag: did you mean --name=m1?'],
    [['data-dir', '/x'], 'data-dir is not a flag: did you mean --data-dir?'],
    [['\u2013name', 'm1'], '\u2013name is not a flag: did you mean --name?'],
    [['--name=m1', ' '], expect.stringContaining('must end the line')],
  ])('prints a hint for the invalid arguments %j', (args, answer) => {
    expect(errorMessageOf(...args)).toEqual(answer)
  })
})

test('suggests the closest match for an unknown environment variable', () => {
  const line = parseCommandLine([], { ETCD_DATA_DRI: '/x', ETCD_SOMETHING: '' })
  expect(line).toMatchObject({
    warnings: [
      'unrecognized environment variable ETCD_DATA_DRI: did you mean ETCD_DATA_DIR?',
      'unrecognized environment variable ETCD_SOMETHING',
    ],
  })
})

describe('--help', () => {
  test('prints a one-screen summary with a quick start and the essential flags', () => {
    const text = helpOf('--help')
    expect(text.split('\n').length).toBeLessThan(35)
    for (const line of [
      '\n  coracle\n',
      ' put greeting hello\n',
      ' get greeting\n',
      '--help --all',
    ])
      expect(text).toContain(line)
    expect(text.match(/^ {2}(?:-h, )?--/gm)).toHaveLength(13)
  })

  test('lists every flag if the output is not a terminal', () => {
    const piped = parseCommandLine(['--help'], {}, { isTerminal: false })
    expect(piped).toEqual(parseCommandLine(['--help', '--all'], {}))
  })

  test('lists ignored and deprecated flags with --all', () => {
    const text = helpOf('--help', '--all')
    for (const flag of ['max-txn-ops', 'max-wals', 'experimental-max-learners', 'proxy'])
      expect(text).toMatch(new RegExp(`^  --${flag} `, 'm'))
    expect(text).toMatch(/^TLS:$/m)
  })
})
