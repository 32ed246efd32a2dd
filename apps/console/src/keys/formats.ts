/** Display formats for values. */
import { hexDump, indented, isJson, textOf } from './encodings.ts'
import { isProtobuf, protobufText } from './protobuf.ts'

export type Format = 'JSON' | 'Protobuf' | 'Text' | 'Hex'

/** Returns the applicable formats, best match first. */
export function formatsOf(bytes: Uint8Array): [Format, ...Format[]] {
  const text = textOf(bytes)
  if (text === null) return isProtobuf(bytes) ? ['Protobuf', 'Hex', 'Text'] : ['Hex', 'Text']
  return isJson(text) ? ['JSON', 'Text', 'Hex'] : ['Text', 'Hex']
}

export function formatted(bytes: Uint8Array, format = formatsOf(bytes)[0]): string {
  if (format === 'Hex') return hexDump(bytes)
  if (format === 'Protobuf') return protobufText(bytes)
  const text = new TextDecoder().decode(bytes)
  return format === 'JSON' ? indented(text) : text
}

/**
 * Tokenizes JSON or Protobuf text, which may be truncated. Odd indexes hold strings, names and
 * literals. Even indexes hold separators.
 */
export function tokensOf(text: string): string[] {
  return text.split(/("[^"\\]*(?:\\.[^"\\]*)*"?:?|[\w.+-]+(?::| \{)?)/)
}
