/**
 * Decoding of a command's format, type and flag codes. Encoders use fixed lists, so an unknown code
 * can only come from a newer release.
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
 * Decodes a command, or returns null if decoding fails. If the cause is an unknown format, type or
 * flag, the command may come from a newer release, and `onUnknownCode` is called. Every release
 * treats other malformed commands as no-ops.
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
