/**
 * Describes the changes of a transaction. Equal changes to equal states give equal states, and
 * neither redundant assignments nor the order of independent ones affect the description.
 *
 * The log stores hashes of these descriptions, so the format must never change.
 */
import { types } from 'node:util'
import { childrenOf, isObject } from '../codec/children.ts'
import { digestOf, digestOfText } from '../codec/digest.ts'
import { classify } from '../codec/kinds.ts'
import type { Draft } from './draft.ts'

/** Receives a description in pieces. */
export type Sink = (text: string) => void

/** A Date, byte array, Map or Set that user code received as a copy. */
export type Copy = readonly [copy: object, original: object]

interface Objects {
  /** Returns the object that the state has, or will have, for a value of user code. */
  original(value: unknown): unknown
  /** Returns undefined unless the object was in the state before the transaction. */
  placeOf(original: object): string | undefined
}

/** A longer route is replaced by its hash, so that the cost per object does not grow with depth. */
const MAX_PLACE_LENGTH = 1_024

export function placeIn(parent: string, step: string): string {
  const place = parent + step
  return place.length > MAX_PLACE_LENGTH ? `~${digestOfText(place)}` : place
}

/** Returns a name that no other primitive has, and that is not a prefix of another name. */
export function nameOfPrimitive(value: unknown): string {
  if (typeof value === 'string') return `"${value.length}"${value}`
  if (typeof value === 'number') return Object.is(value, -0) ? '=-0;' : `=${value};`
  // The commit rejects these values, unless they are only in an object that was removed.
  if (typeof value === 'function' || typeof value === 'symbol') return '?'
  return `!${String(value)};`
}

export class ChangeWriter {
  readonly #objects: Objects
  readonly #write: Sink
  /** The objects that the transaction adds, numbered in order of appearance. */
  #added: Map<object, number> | null = null

  constructor(objects: Objects, write: Sink) {
    this.#objects = objects
    this.#write = write
  }

  /** Must be called before the changes are applied. */
  describe(drafts: readonly Draft[], copies: readonly Copy[]): void {
    for (const draft of sortBy(drafts, ({ place }) => place)) this.#writeDraft(draft)
    // Members may differ in what they only read.
    const changed = copies.filter((copy) => !this.#isUnchanged(copy))
    for (const [copy] of sortBy(changed, ([each]) => this.#nameOf(each))) this.#writeObject(copy)
    // This loop also visits the objects that it discovers.
    this.#added?.forEach((_, added) => this.#writeObject(added))
    this.#write('.')
  }

  #writeDraft(draft: Draft): void {
    const byName = (key: unknown): string => this.#nameOf(key)
    const replaced: unknown[] = []
    const appended: unknown[] = []
    draft.written?.forEach((value, key) => {
      if (!draft.keeps(key)) appended.push(key)
      else if (!draft.hadValue(key, this.#objects.original(value))) replaced.push(key)
    })
    const { layout, removed } = draft
    if (layout === '' && removed === null && replaced.length + appended.length === 0) return
    this.#write(`{${draft.place}:${layout}:`)
    if (removed !== null)
      for (const key of sortBy([...removed], byName)) this.#write(`-${byName(key)}`)
    // Only the order of new keys is visible in the state.
    for (const keys of [sortBy(replaced, byName), appended])
      for (const key of keys) this.#write(byName(key) + byName(draft.written?.get(key)))
  }

  #writeObject(value: object): void {
    this.#write(`<${this.#nameOf(value)}${classify(value)}:`)
    if (types.isDate(value)) this.#write(nameOfPrimitive(Number(value)))
    else if (types.isUint8Array(value)) this.#write(digestOf(value))
    else for (const child of childrenOf(value)) this.#write(this.#nameOf(child))
  }

  #isUnchanged([copy, original]: Copy): boolean {
    if (types.isDate(copy)) return Object.is(Number(copy), Number(original))
    if (types.isUint8Array(copy)) return Buffer.compare(copy, original as Uint8Array) === 0
    const [now, before] = [childrenOf(copy), childrenOf(original)]
    return (
      now.length === before.length &&
      now.every((child, at) => Object.is(this.#objects.original(child), before[at]))
    )
  }

  #nameOf(value: unknown): string {
    if (!isObject(value)) return nameOfPrimitive(value)
    const original = this.#objects.original(value) as object
    const place = this.#objects.placeOf(original)
    if (place !== undefined) return `(${place})`
    const added = (this.#added ??= new Map())
    if (!added.has(original)) added.set(original, added.size)
    return `#${added.get(original)};`
  }
}

function sortBy<Item>(items: readonly Item[], nameOf: (item: Item) => string): readonly Item[] {
  if (items.length < 2) return items
  const named = items.map((item) => ({ item, name: nameOf(item) }))
  return named.sort((a, b) => (a.name < b.name ? -1 : 1)).map(({ item }) => item)
}
