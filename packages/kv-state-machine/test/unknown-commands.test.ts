import { describe, expect, test } from 'vitest'
import { ownCommand } from '../src/commands/command-codec.ts'
import { encodeCommand, kvStateMachine } from '../src/index.ts'
import { encodeMigrationCommand } from '../src/migration/migration-codec.ts'

const key = Uint8Array.of(97)
const put = encodeCommand({ type: 'put', request: { key, value: key } })
const longPut = encodeCommand({ type: 'put', request: { key, value: new Uint8Array(1 << 20) } })
const enable = encodeCommand({ type: 'auth', request: { type: 'enable' } })
const skipped = [{ type: 'failure', code: 'UNKNOWN_COMMAND' }]

const apply = (data: Uint8Array, options = {}) =>
  kvStateMachine(options).apply([{ index: 7, term: 1, data }])

describe('stopAtUnknownCommand', () => {
  test.each([
    ['format', put.with(0, 5)],
    ['kind', put.with(1, 200)],
    ['kind, proposed by a member', ownCommand(put.with(1, 200))],
    ['flag', put.with(2, 0x80)],
    ['flag, in a long command', longPut.with(2, 0x80)],
    ['kind of auth request', enable.with(2, 200)],
    ['kind of migration command', Uint8Array.of(4, 200)],
  ])('throws instead of skipping a command from a newer release (case: unknown %s)', (_, data) => {
    expect(() => apply(data)).toThrow(/entry 7 .* later release .* upgrade this member/)
    expect(apply(data, { stopAtUnknownCommand: false })).toEqual(skipped)
  })

  test.each([
    ['is empty', new Uint8Array(0)],
    ['is truncated', put.slice(0, -1)],
    ['has a duplicate header', ownCommand(ownCommand(put))],
    ['grants an invalid lease', Uint8Array.of(1, 5, ...new Uint8Array(16))],
  ])('skips a malformed command that %s', (_, data) => {
    expect(apply(data)).toEqual(skipped)
  })

  test('does not stop the node if a chunked migration command cannot be decoded', () => {
    const revisions = [[{ type: 'put', request: { key, value: new Uint8Array(200) } } as const]]
    const replay = { type: 'replay', granted: [], after: 1, revisions, ended: [] } as const
    const [first, ...rest] = encodeMigrationCommand(replay, 100)
    const KIND_AT = 19
    const commands = [first!.with(KIND_AT, 200), ...rest].map((data, at) => ({
      index: at + 1,
      term: 1,
      data,
    }))
    expect(kvStateMachine({ stopAtUnknownCommand: true }).apply(commands).slice(-1)).toEqual(
      skipped,
    )
  })
})
