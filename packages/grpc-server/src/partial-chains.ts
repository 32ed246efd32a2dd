/** A TLS option that Node's servers overlook. */
import type { Server, TlsOptions } from 'node:tls'

interface SharedContext {
  readonly context: { setAllowPartialTrustChain?(): void }
}

/**
 * Applies `allowPartialTrustChain` to a server, after its creation and after each `setSecureContext`.
 * Node ignores the option there, and has no public name for the server's context. A Node without this
 * private one goes on demanding a root.
 */
export function applyPartialChains(server: Server, tls: TlsOptions | undefined): void {
  if (tls?.allowPartialTrustChain !== true) return
  const shared = Reflect.get(server, '_sharedCreds') as SharedContext | undefined
  shared?.context.setAllowPartialTrustChain?.()
}
