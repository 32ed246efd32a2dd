/**
 * Parses etcdctl's transaction syntax. Go string literals can contain arbitrary bytes, so all
 * strings here are Latin-1 (one character per byte).
 */
import { fromBigInt, type Init, type Int64 } from '@coracle/etcd-protocol'
import {
  type Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
} from '@coracle/etcd-protocol/wire'
import { UsageError } from '../base/arguments/usage.ts'
import { parseGoQuoted } from '../base/text/escapes.ts'
import { parseId } from './operands.ts'

const DOUBLE_QUOTED = String.raw`"(?:[^"\\]|\\[^])*"`
const QUOTED = `${DOUBLE_QUOTED}|\`[^\`]*\``
const COMPARISON = new RegExp(String.raw`^(\w+)\( *(${QUOTED})\)[ \t]+(\S+)[ \t]+(${QUOTED})$`)
const WORD = new RegExp(String.raw`${DOUBLE_QUOTED}|'[^']*'|[^ \t]+`, 'g')

const { EQUAL, NOT_EQUAL, GREATER, LESS } = Compare_CompareResult
const { VERSION, CREATE, MOD, VALUE, LEASE } = Compare_CompareTarget
const RESULTS = new Map(Object.entries({ '=': EQUAL, '!=': NOT_EQUAL, '>': GREATER, '<': LESS }))

/** Parses a comparison such as `mod("key") > "0"`. Throws a UsageError if it is invalid. */
export function parseComparison(line: string): Init<Compare> {
  const [, target, key = '', operator = '', operand = ''] = COMPARISON.exec(line) ?? []
  if (target === undefined) throw new UsageError('a comparison looks like mod("key") > "0"')
  const result = RESULTS.get(operator)
  if (result === undefined) throw new UsageError('the operator must be =, !=, < or >')
  return { key: unquote(key), result, ...parseTarget(target, unquote(operand)) }
}

/**
 * Splits a request such as `put key "a value"` into unquoted arguments. Throws a UsageError for
 * invalid quoting.
 */
export function splitWords(line: string): readonly string[] {
  return (line.match(WORD) ?? []).map((word) =>
    /^["']/.test(word) ? unquote(word).toString('latin1') : word,
  )
}

function parseTarget(target: string, operand: Buffer): Init<Compare> {
  if (['ver', 'version'].includes(target)) return { target: VERSION, version: parseInt64(operand) }
  if (['c', 'create'].includes(target))
    return { target: CREATE, create_revision: parseInt64(operand) }
  if (['m', 'mod'].includes(target)) return { target: MOD, mod_revision: parseInt64(operand) }
  if (['val', 'value'].includes(target)) return { target: VALUE, value: operand }
  if (target === 'lease') return { target: LEASE, lease: parseId('lease', operand.toString()) }
  throw new UsageError('the comparison target must be value, version, create, mod or lease')
}

function parseInt64(operand: Buffer): Int64 {
  const text = operand.toString()
  if (/^[+-]?\d+$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text))
    return fromBigInt(BigInt(text))
  throw new UsageError(`"${text}" is not an integer`)
}

function unquote(word: string): Buffer {
  const isClosed = word.length > 1 && word.at(-1) === word[0]
  if (!isClosed) throw new UsageError('a quote is not closed')
  const bytes = word[0] === '"' ? parseGoQuoted(word) : Buffer.from(word.slice(1, -1), 'latin1')
  if (bytes === null) throw new UsageError('invalid escape sequence')
  return bytes
}
