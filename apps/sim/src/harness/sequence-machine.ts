import type { RaftNode, StateMachine } from '@coracle/raft-core'
import { succeeds } from './requests.ts'
import type { HostWorld } from './world.ts'

const CHUNK_BYTES = 2_000

type Chunks = readonly (Uint8Array | Promise<Uint8Array>)[]

/**
 * A state machine that lists the applied writes, and returns each write's position, starting at 1.
 * A retried write receives the same position.
 */
export class SequenceMachine implements StateMachine<number> {
  readonly durableIndex = 0
  readonly prepareSnapshot?: () => Promise<void> | undefined
  readonly canSnapshot?: () => boolean
  readonly snapshot: () => AsyncIterable<Uint8Array>
  /** If true, the next snapshot never produces data. */
  shouldSnapshotHang = false
  readonly #minBytes: number
  #writes: number[] = []

  /** Snapshots are padded to `minBytes`. */
  constructor({ capabilities, clock, random }: HostWorld, minBytes = 0) {
    this.#minBytes = minBytes
    const capture = (): Chunks => {
      if (!this.shouldSnapshotHang) return this.#encode()
      this.shouldSnapshotHang = false
      return [new Promise(() => {})]
    }
    this.snapshot = capabilities.capturesSnapshots
      ? () => stream(capture())
      : async function* () {
          yield* capture()
        }
    if (!capabilities.delaysSnapshots) return
    this.prepareSnapshot = () => (random.chance(0.5) ? clock.sleep(1) : undefined)
    this.canSnapshot = () => random.chance(0.7)
  }

  /** Makes a linearizable read through `node`. Resolves with null if the read failed. */
  async read(node: RaftNode): Promise<readonly number[] | null> {
    return (await succeeds(node.read())) ? [...this.#writes] : null
  }

  apply(commands: readonly { readonly data: Uint8Array }[]): readonly number[] {
    return commands.map(({ data: [high = 0, low = 0] }) => {
      const write = 256 * high + low
      return this.#writes.indexOf(write) + 1 || this.#writes.push(write)
    })
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let json = ''
    for await (const chunk of chunks) json += new TextDecoder().decode(chunk)
    if (json.length < this.#minBytes) throw new Error(`the snapshot has only ${json.length} bytes`)
    this.#writes = JSON.parse(json) as number[]
  }

  #encode(): Uint8Array[] {
    const bytes = new TextEncoder().encode(JSON.stringify(this.#writes).padEnd(this.#minBytes))
    return Array.from({ length: Math.ceil(bytes.length / CHUNK_BYTES) }, (_, at) =>
      bytes.subarray(at * CHUNK_BYTES, (at + 1) * CHUNK_BYTES),
    )
  }
}

/** Encodes a command for a `SequenceMachine`, padded to `bytes`. */
export function encodeWrite(write: number, bytes = 2): Uint8Array {
  const command = new Uint8Array(bytes)
  command.set([write >> 8, write])
  return command
}

async function* stream(chunks: Chunks): AsyncGenerator<Uint8Array> {
  yield* chunks
}
