import type { ClusterId } from '../../types.ts'

/**
 * Derives a cluster id from a stream of bytes, however it is divided into chunks. It detects mistakes,
 * and is not cryptographic. A CRC would not do: all blocks that end in their own CRC have the same one.
 *
 * The result must never change, because members may restore with different releases.
 */
export class Fingerprint {
  #low = 1
  #high = 1

  add(bytes: Uint8Array): void {
    let low = this.#low
    let high = this.#high
    for (let at = 0; at < bytes.length; at++) {
      low = Math.imul(low ^ (low >>> 15) ^ (bytes[at] as number), 0x85_eb_ca_6b)
      high = Math.imul(high ^ (high >>> 13) ^ low, 0xc2_b2_ae_35)
      low ^= high >>> 16
    }
    this.#low = low
    this.#high = high
  }

  /** Adds the chunks as they are read. */
  async *observe(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      this.add(chunk)
      yield chunk
    }
  }

  get clusterId(): ClusterId {
    return 1 + (this.#high >>> 12) * 2 ** 32 + (this.#low >>> 0)
  }
}
