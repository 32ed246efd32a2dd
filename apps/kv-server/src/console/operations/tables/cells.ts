/** Splits JSON into fields. Values are not parsed, because 64-bit integers would lose precision. */
import type { Cell } from '@coracle/console/api'

const MAX_FIELDS = 100
const MAX_LENGTH = 200
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]/g
/** Matches the first half of a surrogate pair, escaped or not, and an incomplete `\u` escape. */
const PARTIAL_CHARACTER = /(?:[\ud800-\udbff]|\\ud[89ab]..)?(?:\\(?:u[\da-f]{0,3})?)?$/i

/**
 * Splits a JSON document into table cells and truncates long text. The input must be valid JSON.
 */
export function toCells(json: string): Cell[] {
  return splitFields(json).map(([field, text]) => [field && shorten(field), shorten(text)])
}

/**
 * Returns up to `MAX_FIELDS` fields of an object with their raw JSON values. A non-object yields a
 * single unnamed field.
 */
export function splitFields(json: string): Cell[] {
  if (!json.trimStart().startsWith('{')) return [[null, json]]
  const fields: Cell[] = []
  let [depth, nameAt, valueAt] = [0, json.indexOf('{') + 1, 0]
  for (const { 0: token, index } of json.matchAll(TOKEN)) {
    if (depth === 1 && token === ':') valueAt = index + 1
    if (depth === 1 && (token === ',' || token === '}') && valueAt > 0) {
      const name = JSON.parse(json.slice(nameAt, valueAt - 1)) as string
      if (fields.push([name, json.slice(valueAt, index).trim()]) === MAX_FIELDS) break
      nameAt = index + 1
    }
    if (token === '{' || token === '[') depth++
    if (token === '}' || token === ']') depth--
  }
  return fields
}

export function shorten(text: string): string {
  return text.length > MAX_LENGTH
    ? `${text.slice(0, MAX_LENGTH).replace(PARTIAL_CHARACTER, '')}…`
    : text
}
