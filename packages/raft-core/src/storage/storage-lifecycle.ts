import { RaftError } from '../errors.ts'

/**
 * Helper for storage implementations that rejects calls made before `load` or after `close`.
 * `Opened` is the type of the resources acquired by `load`, such as file handles and a lock.
 */
export class StorageLifecycle<Opened> {
  readonly #release: (opened: Opened) => Promise<void>
  readonly #mayRetryLoad: boolean
  #loading: Promise<unknown> | null = null
  #opened: Opened | null = null
  #disposal: Promise<void> | null = null

  constructor(options: {
    readonly release: (opened: Opened) => Promise<void>
    /** Whether a failed load may be retried. */
    readonly mayRetryLoad: boolean
  }) {
    this.#release = options.release
    this.#mayRetryLoad = options.mayRetryLoad
  }

  /** The storage's open resources. Throws if the storage is not loaded or is closed. */
  get opened(): Opened {
    this.#checkNotClosed()
    if (this.#opened === null) throw new TypeError('a storage must be loaded before it is used')
    return this.#opened
  }

  /** Loads the storage. If `open` fails, it must release any resources that it acquired. */
  async load(open: () => Promise<Opened>): Promise<Opened> {
    this.#checkNotClosed()
    if ((this.#mayRetryLoad ? this.#opened : this.#loading) !== null)
      throw new TypeError('a storage can be loaded only once')
    const loading = open().then((opened) => (this.#opened = opened))
    this.#loading = Promise.allSettled([this.#loading, loading])
    return await loading
  }

  /** Closes the storage. Idempotent: every call resolves once the resources are released. */
  async close(): Promise<void> {
    this.#disposal ??= this.#dispose()
    await this.#disposal
  }

  async #dispose(): Promise<void> {
    // A pending `load` may still acquire resources. Wait for it, so that they are released too.
    await this.#loading
    if (this.#opened !== null) await this.#release(this.#opened)
  }

  #checkNotClosed(): void {
    if (this.#disposal !== null) throw new RaftError('STOPPED', 'the storage was disposed')
  }
}
