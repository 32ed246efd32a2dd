/** Converts values to and from text, JSON and hex. */
import type { Base64 } from '../api.ts'

const HEX_ROW = 16
const MAX_DEPTH = 40
const NESTING: Readonly<Record<string, number>> = { '{': 1, '[': 1, '}': -1, ']': -1 }

export function fromBase64(value: Base64): Uint8Array {
  return Uint8Array.from(atob(value), (character) => character.charCodeAt(0))
}

export function toBase64(bytes: Uint8Array): Base64 {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
}

/** Decodes UTF-8. Returns null for invalid input or non-whitespace control characters. */
export function textOf(bytes: Uint8Array): string | null {
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes)
  return /\uFFFD|[^\P{Cc}\t\n\r]/u.test(text) ? null : text
}

export function isJson(text: string): boolean {
  try {
    return typeof JSON.parse(text) === 'object'
  } catch {
    return false
  }
}

/**
 * Pretty-prints JSON by changing only whitespace. Parsing would round 64-bit integers and reorder
 * keys.
 */
export function indented(json: string): string {
  let depth = 0
  const newLine = (): string => `\n${'  '.repeat(Math.min(depth, MAX_DEPTH))}`
  return json.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:\s]/g, (token) => {
    if (token === ',') return token + newLine()
    if (token === ':') return ': '
    const step = NESTING[token] ?? 0
    depth += step
    if (step === 0) return token.trim()
    return step > 0 ? token + newLine() : newLine() + token
  })
}

export function toHex(bytes: Uint8Array): string {
  return rowsOf(bytes).map(hexOf).join('\n')
}

/** Parses hex bytes, ignoring whitespace. Returns null for invalid input. */
export function fromHex(text: string): Uint8Array | null {
  const digits = text.replaceAll(/\s/g, '')
  if (digits.length % 2 === 1 || /[^\da-f]/i.test(digits)) return null
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16))
}

/** Formats bytes like `hexdump -C`. */
export function hexDump(bytes: Uint8Array): string {
  const lines = rowsOf(bytes).map((row, at) => {
    const ascii = String.fromCharCode(...row).replaceAll(/[^ -~]/g, '·')
    return `${(at * HEX_ROW).toString(16).padStart(6, '0')}  ${hexOf(row).padEnd(3 * HEX_ROW)} ${ascii}`
  })
  return lines.join('\n')
}

function rowsOf(bytes: Uint8Array): Uint8Array[] {
  return Array.from({ length: Math.ceil(bytes.length / HEX_ROW) }, (_, at) =>
    bytes.subarray(at * HEX_ROW, (at + 1) * HEX_ROW),
  )
}

function hexOf(row: Uint8Array): string {
  return Array.from(row, (byte) => byte.toString(16).padStart(2, '0')).join(' ')
}
