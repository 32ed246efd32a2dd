import { unlessAborted } from '@coracle/raft-core/internal'

/** Yields chunks from the source, and throws if the signal aborts, even if the source hangs. */
export async function* readUntilAborted(
  source: AsyncIterator<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  for (;;) {
    signal.throwIfAborted()
    const next = await unlessAborted(source.next(), signal)
    if (next.done === true) return
    yield next.value
  }
}
