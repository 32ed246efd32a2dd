import { checkStateFileName, type StateFiles, StorageError } from '@coracle/raft-core'
import { Writer } from '@coracle/raft-core/internal'
import type { Random } from '../environment/random.ts'
import type { VirtualClock } from '../environment/virtual-clock.ts'
import type { Fault } from '../environment/faults.ts'
import { type DiskConditions, HEALTHY } from './conditions.ts'
import { DiskFailure } from './content.ts'

interface Parts {
  readonly clock: VirtualClock
  readonly random: Random
  readonly conditions: DiskConditions
  readonly injected: (fault: Fault) => void
}

/** The probability that a read is asynchronous. */
const SLOW_READS = 0.1

/**
 * Simulates a state machine's files with the weakest guarantees that `StateFiles` allows. Files
 * become durable in any order, a failed write may take effect, and a crash may undo deletions.
 */
export class VirtualFiles {
  readonly #parts: Parts
  #conditions: DiskConditions
  #files = new Map<string, Uint8Array>()
  /** Files deleted since the last crash. */
  readonly #removed = new Map<string, Uint8Array>()
  /** Maps original file contents to the corrupted copy returned by reads. */
  readonly #rotten = new Map<Uint8Array, Uint8Array>()
  #life = { writes: 0, hasReadRot: false }

  constructor(parts: Parts) {
    this.#parts = parts
    this.#conditions = parts.conditions
  }

  /**
   * Opens the files for a starting node. Once the node crashes, pending and later calls never
   * settle.
   */
  open(): StateFiles {
    const { clock, random } = this.#parts
    const life = this.#life
    const wait = (ms: number = this.#latency()): Promise<void> =>
      new Promise((resolve) => clock.after(ms, () => this.#life === life && resolve()))
    const readNow = (name: string, offset: number, length: number): Uint8Array => {
      const bytes = this.#files.get(name)
      if (bytes === undefined) throw new Error(`there is no file ${name}`)
      life.hasReadRot ||= this.#rotten.has(bytes)
      return (this.#rotten.get(bytes) ?? bytes).subarray(offset, offset + length)
    }
    return {
      names: async () => random.shuffle([...this.#files.keys()]),
      write: async (name, chunks) => {
        checkStateFileName(name)
        life.writes += 1
        const writer = new Writer()
        try {
          for await (const chunk of chunks) writer.raw(chunk)
          await this.#write(name, writer.finish(), wait)
        } finally {
          life.writes -= 1
        }
      },
      readNow,
      read(name, offset, length) {
        const bytes = readNow(name, offset, length)
        return random.chance(SLOW_READS) ? wait().then(() => bytes) : bytes
      },
      remove: async (name) => {
        await wait(0)
        const bytes = this.#files.get(name)
        if (bytes !== undefined) this.#removed.set(name, bytes)
        this.#files.delete(name)
      },
      async [Symbol.asyncDispose]() {},
    }
  }

  async #write(
    name: string,
    bytes: Uint8Array,
    wait: (ms?: number) => Promise<void>,
  ): Promise<void> {
    const { random, injected } = this.#parts
    const { stallProbability, stallMs, failureProbability } = this.#conditions
    // On a full disk, a write waits for space.
    if (random.chance(stallProbability)) {
      injected('state disk full')
      await wait(random.next() * stallMs)
    }
    await wait()
    if (this.#files.has(name)) throw new RangeError(`the file ${name} exists`)
    const fails = random.chance(failureProbability)
    if (!fails || random.chance(0.5)) this.#files.set(name, bytes)
    await wait()
    if (!fails) return
    injected('state file sync failed')
    throw new DiskFailure('the disk failed to sync a file')
  }

  crash(): void {
    const { random, injected } = this.#parts
    if (this.#life.writes > 0) injected('state file write cut short')
    this.#life = { writes: 0, hasReadRot: false }
    for (const [name, bytes] of this.#removed) {
      if (this.#files.has(name) || random.chance(0.8)) continue
      injected('state file removal undone')
      this.#files.set(name, bytes)
    }
    this.#removed.clear()
  }

  /** Flips a bit. This layer has no checksums, so the state machine must detect the corruption. */
  rot(): void {
    const { random, injected } = this.#parts
    if (this.#files.size === 0) return
    injected('state file corrupted')
    const bytes = random.pick([...this.#files.values()])
    const [at, bit] = [random.whole(0, bytes.length - 1), 1 << random.whole(0, 7)]
    this.#rotten.set(
      bytes,
      bytes.map((byte, each) => (each === at ? byte ^ bit : byte)),
    )
  }

  /** Whether the error was caused by injected corruption. */
  explains(error: unknown): boolean {
    return this.#life.hasReadRot && error instanceof StorageError && error.code === 'CORRUPT'
  }

  repair(): void {
    this.#rotten.clear()
  }

  get isCorrupt(): boolean {
    return [...this.#files.values()].some((bytes) => this.#rotten.has(bytes))
  }

  /** Creates an empty directory on the same disk. */
  sibling(): VirtualFiles {
    return new VirtualFiles({ ...this.#parts, conditions: this.#conditions })
  }

  replaceBy(sibling: VirtualFiles): void {
    this.#parts.injected('state copied from another node')
    this.#files = new Map(sibling.#files)
  }

  endFaults(): void {
    this.#conditions = HEALTHY
  }

  /** Returns a function that restores the files to their current state. */
  backUp(): () => void {
    const files = new Map(this.#files)
    return () => {
      this.#files = new Map(files)
    }
  }

  #latency(): number {
    return this.#parts.random.exponential(this.#conditions.meanLatencyMs / 4)
  }
}
