/** Cuts JSON into its fields without parsing their values, which would round 64-bit numbers. */
import type { Cell } from '@coracle/console/api'

const MAX_FIELDS = 100
const MAX_LENGTH = 200
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]/g

/** The text must be JSON. */
export function toCells(json: string): Cell[] {
  return splitFields(json).map(([field, text]) => [field && shorten(field), shorten(text)])
}

/** The first fields of an object, with the whole text of each. Any other value is one field without a name. */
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
  return text.length > MAX_LENGTH ? `${text.slice(0, MAX_LENGTH)}…` : text
}
