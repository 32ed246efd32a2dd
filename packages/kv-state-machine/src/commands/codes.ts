/**
 * Helpers that decode the version, type and flag bytes of a command. An unrecognised value means
 * that a newer release wrote the command.
 */
import { CodecError } from '@coracle/raft-core/codec'
import type { Reader } from '@coracle/raft-core/internal'

const UNKNOWN_CODE = 'a code from a newer release'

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
 * Decodes a command, or returns null if decoding fails. Also calls `onUnknownCode` if the command
 * has an unknown version, type or flag, which suggests that a newer release wrote it. Other
 * malformed commands are safe to skip, because every release skips them.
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
