/**
 * The codes in a command: its format, its kinds and its flags. Encoders take them from fixed lists, so
 * no request can put an unknown one into the log. Only a later release can.
 */
import { CodecError, type Reader } from '@coracle/raft-core/codec'

const UNKNOWN_CODE = 'a code that this release does not have'

export function unknownCode(what: string): CodecError {
  return new CodecError(`unknown ${what}`, { cause: UNKNOWN_CODE })
}

export function pick<T>(values: readonly T[], index: number): T {
  const value = values[index]
  if (value === undefined) throw unknownCode(`kind ${index}`)
  return value
}

export function readFlags(reader: Reader, known: number): number {
  const flags = reader.u8()
  if ((flags & ~known) !== 0) throw unknownCode(`flags ${flags}`)
  return flags
}

export type OnUnknownCode = (error: CodecError) => void

/**
 * Returns null for bytes that are no command, after telling `onUnknownCode` if a later release may
 * understand them. All releases agree that any other such bytes have no effect.
 */
export function tryDecode<Decoded>(
  decode: (bytes: Uint8Array) => Decoded,
  bytes: Uint8Array,
  onUnknownCode?: OnUnknownCode,
): Decoded | null {
  try {
    return decode(bytes)
  } catch (error) {
    if (!(error instanceof CodecError)) throw error
    if (error.cause === UNKNOWN_CODE) onUnknownCode?.(error)
    return null
  }
}
