import { setOwn, stepToProperty } from '../codec/children.ts'
import { type Convert, DRAFT, Draft, type Key } from './draft.ts'

const NO_PROTOTYPE = Object.create(null) as object

/** The draft of a plain object. */
export class RecordDraft extends Draft {
  get(_: object, key: Key): unknown {
    if (this.written?.has(key)) return this.written.get(key)
    if (this.keeps(key))
      return this.transaction.view((this.base as Record<Key, unknown>)[key], this, key)
    return key === DRAFT ? this : Reflect.get(this.getPrototypeOf() ?? NO_PROTOTYPE, key, this.view)
  }

  set(_: object, key: Key, value: unknown, receiver: unknown): boolean {
    // Neither assignment changes a property of this object.
    if (receiver !== this.view || key === '__proto__') this.transaction.giveUp(null)
    this.change().set(key, value)
    return true
  }

  deleteProperty(_: object, key: Key): boolean {
    if (this.#owns(key)) this.remove(key)
    return true
  }

  has(_: object, key: Key): boolean {
    return this.#owns(key) || key in (this.getPrototypeOf() ?? NO_PROTOTYPE)
  }

  ownKeys(): Key[] {
    return Reflect.ownKeys(this.current)
  }

  getOwnPropertyDescriptor(target: object, key: Key): PropertyDescriptor | undefined {
    if (!this.#owns(key)) return undefined
    return { value: this.get(target, key), writable: true, enumerable: true, configurable: true }
  }

  keeps(key: Key): boolean {
    return Object.hasOwn(this.base, key) && this.removed?.has(key) !== true
  }

  applyTo(target: object, convert: Convert): void {
    this.removed?.forEach((key) => Reflect.deleteProperty(target, key as Key))
    this.written?.forEach((value, key) => setOwn(target, key as string, convert(value)))
  }

  protected stepTo(key: unknown): string {
    return stepToProperty(String(key))
  }

  #owns(key: Key): boolean {
    return this.written?.has(key) === true || this.keeps(key)
  }
}
