/** The key in which a named walk keeps its position. Its value is a stored format. */
import { TablesError } from '../base/errors.ts'
import type { Draft } from '../commit/draft.ts'
import type { Store } from '../commit/store.ts'
import { isPlainObject, parseJson } from '../format/json.ts'
import { encodeKey } from '../format/keys.ts'

export interface Position {
  /** Of the next page; undefined at the beginning and at the end. */
  readonly cursor: string | undefined
  readonly isDone: boolean
  /** The value of the bookmark, as the walk has last read or written it. It is behind in a full database. */
  readonly stored?: string | undefined
}

export const BEGINNING: Position = { cursor: undefined, isDone: false }

export class Bookmark {
  /** The name of the lock through which the calls take turns. A slash would make it a part of another. */
  readonly lock: string
  readonly #key: string
  readonly #over: readonly unknown[]
  readonly #isKept: boolean

  /** `over` is the name of the table or index, and the prefix if there is one. */
  constructor(
    { layout }: Store,
    name: string,
    { over, once }: { readonly over: readonly unknown[]; readonly once: boolean },
  ) {
    this.lock = `.walk.${encodeKey(name).replaceAll('/', '%2f')}`
    this.#key = layout.walk(encodeKey(name))
    this.#over = over
    this.#isKept = once
  }

  /** Where the walk goes on: at its own position, unless another process or a restore has moved the bookmark. */
  async read(draft: Draft, own: Position): Promise<Position> {
    const stored = await draft.get(this.#key)
    if (stored === own.stored) return own
    return stored === undefined ? BEGINNING : this.#parse(stored)
  }

  /** Returns the position with what is stored now. Forgetting the name needs no put. */
  write(draft: Draft, position: Position, { mayPut }: { readonly mayPut: boolean }): Position {
    const { cursor, isDone } = position
    const isForgotten = isDone && !this.#isKept
    if (!isForgotten && !mayPut) return position
    const stored = isForgotten
      ? undefined
      : JSON.stringify({ over: this.#over, cursor, done: isDone })
    if (stored !== position.stored) draft.set(this.#key, stored)
    return { cursor, isDone, stored }
  }

  #parse(stored: string): Position {
    const key = this.#key
    const value = parseJson(key, stored)
    const { over, cursor, done } = isPlainObject(value) ? value : {}
    if (typeof done !== 'boolean' || typeof cursor !== (done ? 'undefined' : 'string'))
      throw new TablesError(
        'UNREADABLE',
        `the value of the key ${key} is not the position of a walk`,
      )
    // With the position of another walk, this one would silently leave rows out.
    if (JSON.stringify(over) !== JSON.stringify(this.#over))
      throw new TablesError(
        'INCOMPATIBLE',
        `${key} belongs to a walk over ${JSON.stringify(over)}, and this one is over ${JSON.stringify(this.#over)}: give it another name`,
      )
    return { cursor: cursor as string | undefined, isDone: done, stored }
  }
}
