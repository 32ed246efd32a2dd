import { builtinModule } from '../../platform/builtin.ts'

/** A retained command keeps its whole block in memory, so blocks are small. */
const BLOCK_BYTES = 8 << 10
const MAX_SHARED_BYTES = BLOCK_BYTES / 8
/** Lets a state machine view a command as any typed array, as it can a buffer of its own. */
const ALIGNMENT = 8

const threads = /* @__PURE__ */ builtinModule?.('node:worker_threads')

/**
 * Copies proposed commands. Small commands share a block, because an ArrayBuffer costs several times
 * as much to create and to collect as a view. Commands that arrive in a message or are read from a
 * storage share their buffer in the same way.
 */
export class CommandCopier {
  readonly #empty = new Uint8Array(createBlock(0))
  #block = createBlock(0)
  #used = 0

  copy(command: Uint8Array): Uint8Array {
    const { length } = command
    if (length === 0) return this.#empty
    if (length > MAX_SHARED_BYTES) return new Uint8Array(command)
    if (this.#used + length > this.#block.byteLength) {
      this.#block = createBlock(BLOCK_BYTES)
      this.#used = 0
    }
    const copy = new Uint8Array(this.#block, this.#used, length)
    this.#used += Math.ceil(length / ALIGNMENT) * ALIGNMENT
    copy.set(command)
    return copy
  }

  /** Drops the current block. Existing copies remain valid. */
  releaseMemory(): void {
    this.#block = this.#empty.buffer
  }
}

/** Transferring one command's buffer to another thread would silently empty the other commands. */
function createBlock(bytes: number): ArrayBuffer {
  const block = new ArrayBuffer(bytes)
  threads?.markAsUntransferable?.(block)
  return block
}
