/** A resource that can be released with `await using` or by calling `close`. */
export interface Closable extends AsyncDisposable {
  /** Releases all resources. Idempotent, and equivalent to async disposal. */
  close(): Promise<void>
}
