/**
 * Maximum size of the JSON value. A large limit is cheap, because unused pages take no physical
 * memory.
 */
const SLOT_BYTES = 1 << 20
/** The header contains a version counter and the data length of each of the two buffers. */
const HEADER_WORDS = 3
const HEADER_BYTES = HEADER_WORDS * Int32Array.BYTES_PER_ELEMENT

/**
 * A JSON value in shared memory, with a single writer. Reads are synchronous, so they return the
 * latest value even if the reader has a backlog of messages. The value is double-buffered, so the
 * reader never waits for the writer, even if the writer crashes.
 */
export class SharedValue<Value> {
  readonly memory: SharedArrayBuffer
  readonly #header: Int32Array
  readonly #slots: Buffer
  #version = 0
  #value: Value | undefined

  constructor(memory: SharedArrayBuffer = new SharedArrayBuffer(HEADER_BYTES + 2 * SLOT_BYTES)) {
    this.memory = memory
    this.#header = new Int32Array(memory, 0, HEADER_WORDS)
    this.#slots = Buffer.from(memory, HEADER_BYTES)
  }

  write(value: Value): void {
    const text = JSON.stringify(value)
    if (Buffer.byteLength(text) > SLOT_BYTES)
      throw new RangeError('the membership is too large for workerThread: disable the option')
    const version = Atomics.load(this.#header, 0) + 1
    const slot = version & 1
    Atomics.store(this.#header, 1 + slot, this.#slots.write(text, slot * SLOT_BYTES))
    Atomics.store(this.#header, 0, version)
  }

  /**
   * Returns the current value. The parsed object is cached until the next write. Must not be called
   * before the first write.
   */
  read(): Value {
    for (;;) {
      const version = Atomics.load(this.#header, 0)
      if (version === this.#version) return this.#value as Value
      const slot = version & 1
      const start = slot * SLOT_BYTES
      const text = this.#slots.toString('utf8', start, start + Atomics.load(this.#header, 1 + slot))
      // Retry if the version changed during the copy. Read the version with `Atomics.add`, which
      // acts as a full memory barrier. With a plain load, the CPU could read the version before the
      // copy finishes.
      if (Atomics.add(this.#header, 0, 0) !== version) continue
      this.#version = version
      return (this.#value = JSON.parse(text) as Value)
    }
  }
}
