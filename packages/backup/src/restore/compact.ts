/** Strips compacted history from a restored state. */
import type { KvContents } from '@coracle/kv-state-machine'

/**
 * Memory limit for tracking keys, enough for about two million short keys. Beyond this limit, old
 * versions of additional keys are not removed. That wastes space but is otherwise harmless.
 */
const MAX_INDEX_BYTES = 192 << 20
const ENTRY_OVERHEAD_BYTES = 64

/**
 * Removes old versions and deleted keys from a fully compacted state. This requires reading the
 * history twice. A state that is not fully compacted is returned unchanged.
 */
export function dropCompacted(
  contents: KvContents,
  maxIndexBytes: number = MAX_INDEX_BYTES,
): KvContents {
  if (contents.compactRevision < contents.revision) return contents
  let scan: Promise<BitSet> | undefined
  return {
    ...contents,
    async *changes() {
      const obsolete = await (scan ??= findObsolete(contents, maxIndexBytes))
      let position = 0
      for await (const batch of contents.changes()) {
        const live = batch.filter(() => !obsolete.has(position++))
        if (live.length > 0) yield live
      }
    },
  }
}

/** Scans the history and returns the indexes of all deletions and overwritten values. */
async function findObsolete(contents: KvContents, maxIndexBytes: number): Promise<BitSet> {
  const obsolete = new BitSet()
  const latest = new Map<string, number>()
  let position = -1
  let indexBytes = 0
  // Once the memory limit is reached, stop tracking new keys permanently. If tracking resumed, a
  // key's put could be kept while its deletion was dropped, and the deleted key would reappear.
  let isFull = false
  for await (const batch of contents.changes())
    for (const { kv, isDeletion } of batch) {
      position++
      const key = Buffer.from(kv.key).toString('latin1')
      const previous = latest.get(key)
      if (previous !== undefined) obsolete.add(previous)
      else if (isFull) continue
      else indexBytes += key.length + ENTRY_OVERHEAD_BYTES
      if (isDeletion) {
        obsolete.add(position)
        latest.delete(key)
        indexBytes -= key.length + ENTRY_OVERHEAD_BYTES
      } else latest.set(key, position)
      isFull ||= indexBytes >= maxIndexBytes
    }
  return obsolete
}

class BitSet {
  #bytes = Buffer.alloc(0)

  add(bit: number): void {
    const at = Math.floor(bit / 8)
    if (at >= this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * at + 1)
    this.#bytes[at] = this.#bytes.readUInt8(at) | (1 << (bit % 8))
  }

  has(bit: number): boolean {
    return ((this.#bytes[Math.floor(bit / 8)] ?? 0) & (1 << (bit % 8))) !== 0
  }
}
