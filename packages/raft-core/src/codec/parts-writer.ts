import { Writer } from './bytes.ts'

/** From this size on, a part of its own costs less than a copy. */
export function isLarge(value: Uint8Array): boolean {
  return value.byteLength >= 8_192
}

/** A writer that refers to large values instead of copying them, for a gathering write. */
export class PartsWriter extends Writer {
  readonly #parts: Uint8Array[] = []
  /** The written bytes before this offset are in `#parts`. */
  #taken = 0

  override raw(value: Uint8Array): void {
    if (!isLarge(value)) return super.raw(value)
    this.#parts.push(this.since(this.#taken), value)
    this.#taken = this.length
  }

  /** All that was written, in order. No part is empty. */
  parts(): readonly Uint8Array[] {
    return [...this.#parts, this.since(this.#taken)].filter((part) => part.byteLength > 0)
  }
}
