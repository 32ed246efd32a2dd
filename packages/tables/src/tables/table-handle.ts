/** A table, as one attempt sees it. */
import { checkOptions } from '../base/checks.ts'
import { parseJson } from '../format/json.ts'
import {
  encodeBeginning,
  encodeKey,
  encodeParts,
  type Key,
  prefixRange,
  type Range,
  tupleRange,
} from '../format/keys.ts'
import { type Context, formatValue, write } from './context.ts'
import type {
  Entry,
  TableDefinition,
  TableListOptions,
  TableReader,
  TableWriter,
} from './definition.ts'
import { parseRowKey } from './entries.ts'
import { IndexHandle } from './index-handle.ts'
import { LIST_OPTIONS, planListing } from './listing.ts'
import { restoreDropped, validate } from './schema.ts'

export class TableHandle implements TableReader, TableWriter {
  readonly #context: Context
  readonly #name: string
  readonly #definition: TableDefinition
  readonly #space: string

  constructor(context: Context, name: string, definition: TableDefinition) {
    this.#context = context
    this.#name = name
    this.#definition = definition
    this.#space = context.store.layout.space(name)
    for (const index in definition.indexes)
      Reflect.set(this, index, new IndexHandle(context, `${name}.${index}`))
  }

  async get(key: Key): Promise<unknown> {
    const stored = this.#locate(key)
    const text = await this.#context.attempt.get(stored)
    return text === undefined ? undefined : parseJson(stored, text)
  }

  async list(options: TableListOptions = {}): Promise<Entry[]> {
    checkOptions('the options of list', options, ['prefix', ...LIST_OPTIONS])
    const listing = planListing(this.#select(options.prefix), options, {
      bound: (bound) => this.#space + encodeParts([bound].flat()),
      cursor: (key) => this.#locate(key),
    })
    const found = await this.#context.attempt.scan(listing.range, listing)
    return found.map(([stored, text]) => ({
      key: parseRowKey(this.#space, stored),
      value: parseJson(stored, text),
    }))
  }

  put(key: Key, input: unknown): void {
    const stored = this.#locate(key)
    const subject = `${this.#name}[${JSON.stringify(key)}]`
    const checked = validate(`the key of ${subject}`, this.#definition.key, key) as Key
    if (checked !== key && this.#locate(checked) !== stored)
      throw new TypeError(
        `the key of ${subject} is changed by its schema, so get would not find the row`,
      )
    const output = validate(subject, this.#definition.schema, input)
    let before: { readonly row: unknown } | undefined
    const row = restoreDropped(input, output, () => (before ??= { row: this.#peek(stored) }).row)
    write(this.#context, stored, formatValue(this.#context.store, subject, row))
  }

  delete(key: Key): void {
    write(this.#context, this.#locate(key), undefined)
  }

  #locate(key: Key): string {
    return this.#space + encodeKey(key)
  }

  #select(prefix: TableListOptions['prefix'] = ''): Range {
    if (typeof prefix !== 'string' && !Array.isArray(prefix))
      throw new TypeError('prefix must be a string or an array')
    if (typeof prefix === 'string') return prefixRange(this.#space + encodeBeginning(prefix))
    return prefix.length === 0
      ? prefixRange(this.#space)
      : tupleRange(this.#space + encodeParts(prefix))
  }

  /** A damaged row has no fields to keep. */
  #peek(stored: string): unknown {
    try {
      return JSON.parse(this.#context.attempt.peek(stored) ?? 'null')
    } catch {
      return null
    }
  }
}
