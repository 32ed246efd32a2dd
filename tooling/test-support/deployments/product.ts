/**
 * The interface through which the deployment tests control the package under test. The types are
 * declared here because importing them from `@coracle/cluster` would create a dependency cycle.
 */
export interface Product<Network> {
  network(): Network
  start(options: Options & Connection<Network>): Promise<Service>
  restore(backup: Uint8Array, options: { readonly location: string }): Promise<unknown>
  recover(options: { readonly location: string }): Promise<unknown>
  /** Whether the error guarantees that the write was not applied. */
  isRefusal(error: unknown): boolean
}

/** A worker thread cannot use an in-process network, so it uses sockets. */
export type Connection<Network> =
  | { readonly network: Network }
  | { readonly workerThread: true; readonly insecure: true }

export type Contacts = { readonly founders: string[] } | { readonly join: string[] }

type Options = Contacts & {
  readonly address: string
  readonly location: string
  readonly signal: AbortSignal
  readonly log: (event: { readonly message: string }) => void
}

/** A running instance of the test service, whose replicated state is a list of strings. */
export interface Service {
  write(word: string): Promise<unknown>
  readAll(): Promise<readonly string[]>
  readonly member: {
    health(): { readonly members: readonly { readonly address?: string; readonly role: string }[] }
    lead(work: (leadership: { readonly term: number }) => void): Promise<void>
    backup(): AsyncIterable<Uint8Array>
    close(): Promise<void>
  }
}
