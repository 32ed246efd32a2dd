/** A TLS option that Node's servers overlook. */

interface TlsServer {
  readonly _sharedCreds?: { readonly context: { setAllowPartialTrustChain?(): void } }
}

/**
 * Applies `allowPartialTrustChain` to a server of `node:tls`, after its creation and after each
 * `setSecureContext`. Node ignores the option there, and has no public name for the server's context.
 * A Node without this private one goes on demanding a root.
 *
 * @internal
 */
export function applyPartialChains(
  server: object,
  tls: { readonly allowPartialTrustChain?: boolean | undefined },
): void {
  if (tls.allowPartialTrustChain !== true) return
  const { _sharedCreds: shared }: TlsServer = server
  shared?.context.setAllowPartialTrustChain?.()
}
