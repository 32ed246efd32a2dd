/** Runtime argument validation. */
import {
  checkNames,
  checkOptions as checkDefinedOptions,
  checkType,
} from '@coracle/etcd-client/internal'

/** Rejects unknown options. Among options that select rows, even an undefined one may be a misspelt bound. */
export function checkOptions(name: string, options: unknown, known: readonly string[]): void {
  if (known.includes('from')) checkNames(name, options, known)
  else checkDefinedOptions(name, options, known)
}

export function checkInteger(name: string, value: number, min: number): void {
  checkType(name, value, 'number')
  if (!Number.isSafeInteger(value) || value < min)
    throw new RangeError(`${name} must be an integer of at least ${min}, not ${value}`)
}

/** Accepts an integer, or Infinity for no limit. */
export function checkLimit(name: string, value: number, min: number): void {
  if (value !== Infinity) checkInteger(name, value, min)
}

export function checkSignal(signal: AbortSignal | undefined): void {
  if (signal !== undefined && typeof signal?.addEventListener !== 'function')
    throw new TypeError('signal must be an AbortSignal')
}

/** Validates a name. Names are embedded in keys, where `.` and `/` are delimiters. */
export function checkName(what: string, name: string): void {
  if (typeof name !== 'string' || !/^[a-z][\w-]*$/i.test(name))
    throw new TypeError(
      `the name of ${what} must begin with a letter and have only letters, digits, _ and -, not ${name}`,
    )
}

export function checkIndexName(name: string): void {
  if (typeof name !== 'string' || !/^[\w-]+\.[\w-]+$/.test(name))
    throw new TypeError(`name must have the form table.index, not ${name}`)
}
