/** Holds resources until it is closed: by `await using`, or by `close` where that is missing. */
export interface Closable extends AsyncDisposable {
  /** The same as disposal. Resolves when everything is released; may be called again. */
  close(): Promise<void>
}
