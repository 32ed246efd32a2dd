/** Helpers that make snapshot transfers abortable, even if the other side hangs. */

/** Waits for `work`, but rejects with the abort reason if the signal aborts first. */
export function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason)
    signal.addEventListener('abort', onAbort)
    if (signal.aborted) onAbort()
    const settle = (): void => signal.removeEventListener('abort', onAbort)
    work.then(resolve, reject).then(settle, settle)
  })
}

/** Yields chunks from the source, and throws if the signal aborts. */
export async function* readUntilAborted(
  source: AsyncIterator<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  for (;;) {
    signal.throwIfAborted()
    const next = await untilAborted(source.next(), signal)
    if (next.done === true) return
    yield next.value
  }
}
