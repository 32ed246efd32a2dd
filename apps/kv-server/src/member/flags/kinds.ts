/** Flag types, with their parsers, ranges and defaults. */
import { InvalidArgumentError } from 'commander'
import { parseDuration } from '../../base/text/duration.ts'

export interface Flag<Value> {
  /** The value placeholder in help output. Empty for boolean flags. */
  readonly value: string
  /** The default value, in command-line syntax. */
  readonly default: string
  /**
   * Parses the flag's value. If it is invalid, throws an InvalidArgumentError that describes the
   * valid values.
   */
  readonly parse: (text: string) => Value
  /**
   * Returns a fallback for a value that `parse` rejected, or null to report the error. This lets
   * Coracle start with out-of-range values that etcd accepts.
   */
  readonly substitute?: (text: string) => string | null
  readonly help: string
}

/** Maps each setting name to its flag definition. */
export type FlagsFor<Settings> = { readonly [Name in keyof Settings]: Flag<Settings[Name]> }

export function text(value: string, initial: string, help: string): Flag<string> {
  return { value, default: initial, parse: (given) => given, help }
}

export function list(value: string, help: string): Flag<readonly string[]> {
  return { value, default: '', parse: splitList, help }
}

/** Splits a comma-separated list and drops empty items. */
export function splitList(given: string): readonly string[] {
  return given
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')
}

/**
 * Parses a Go integer literal such as `1000`, `0x3e8` or `1_000`. Returns null if it is invalid.
 */
function integerIn(given: string): number | null {
  const digits = given.replaceAll(/(?<=[\da-fx])_(?=[\da-f])/gi, '').replace(/^-?0(?=\d)/, '$&o')
  if (!/^-?(?:\d+|0x[\da-f]+|0o[0-7]+|0b[01]+)$/i.test(digits)) return null
  return digits.startsWith('-') ? -Number(digits.slice(1)) : Number(digits)
}

interface IntegerRange {
  readonly least: number
  /** The maximum value. Default: `Number.MAX_SAFE_INTEGER`. */
  readonly most?: number
  /**
   * If true, an out-of-range value is an error. By default, it is replaced with a valid value and a
   * warning is logged. Set this for flags whose range etcd also enforces.
   */
  readonly isStrict?: boolean
}

export function integer(
  value: string,
  initial: number,
  { least, most = Number.MAX_SAFE_INTEGER, isStrict = false }: IntegerRange,
  help: string,
): Flag<number> {
  const range =
    most === Number.MAX_SAFE_INTEGER ? `of at least ${least}` : `from ${least} to ${most}`
  return {
    value,
    default: String(initial),
    parse(given) {
      const number = integerIn(given)
      if (number !== null && number >= least && number <= most) return number
      throw new InvalidArgumentError(`must be a whole number ${range}`)
    },
    substitute(given) {
      const number = integerIn(given)
      if (isStrict || number === null || number < 0) return null
      return String(number > most ? most : initial)
    },
    help,
  }
}

export function quota(initial: number, help: string): Flag<number> {
  return {
    value: 'bytes',
    default: String(initial),
    parse(given) {
      const number = integerIn(given)
      if (number !== null && Number.isSafeInteger(number)) return number
      throw new InvalidArgumentError('must be a whole number')
    },
    help,
  }
}

/** Node's maximum timer delay (2^31 ms), in hours. */
const MAX_TIMER_HOURS = 596

/** Defines a duration flag, parsed into milliseconds. */
export function duration(
  initial: string,
  help: string,
  { least = '0s' }: { readonly least?: string } = {},
): Flag<number> {
  const [leastMs, mostMs] = [parseDuration(least) ?? 0, MAX_TIMER_HOURS * 3_600_000]
  return {
    value: 'duration',
    default: initial,
    parse(given) {
      const ms = parseDuration(given)
      if (ms === null) throw new InvalidArgumentError('must be a duration such as 30s, 5m or 1h30m')
      if (ms < leastMs) throw new InvalidArgumentError(`must be a duration of at least ${least}`)
      if (ms <= mostMs) return ms
      throw new InvalidArgumentError(`must be a duration of at most ${MAX_TIMER_HOURS}h`)
    },
    substitute(given) {
      const ms = parseDuration(given)
      if (ms === null) return null
      if (ms > mostMs) return `${MAX_TIMER_HOURS}h`
      return ms === 0 ? initial : least
    },
    help,
  }
}

export function oneOf<Value extends string>(
  values: readonly Value[],
  initial: NoInfer<Value>,
  help: string,
  value: string = values.join('|'),
): Flag<Value> {
  return {
    value,
    default: initial,
    parse(given) {
      const found = values.find((each) => each === given)
      if (found !== undefined) return found
      const named = values.map((each) => (each === '' ? 'empty' : each))
      throw new InvalidArgumentError(`must be ${named.slice(0, -1).join(', ')} or ${named.at(-1)}`)
    },
    help,
  }
}

export function onOff(initial: boolean, help: string): Flag<boolean> {
  return { value: '', default: String(initial), parse: booleanIn, help }
}

/**
 * Parses a boolean like Go's `strconv.ParseBool`. Throws an InvalidArgumentError for invalid input.
 */
export function booleanIn(given: string): boolean {
  if (/^(?:1|t|T|true|True|TRUE)$/.test(given)) return true
  if (/^(?:0|f|F|false|False|FALSE)$/.test(given)) return false
  throw new InvalidArgumentError('must be true or false')
}
