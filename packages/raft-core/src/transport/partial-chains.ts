/** Workaround for a TLS option that Node ignores on servers. */

interface TlsServer {
  readonly _sharedCreds?: { readonly context: { setAllowPartialTrustChain?(): void } }
}

/**
 * Applies `allowPartialTrustChain` to a `node:tls` server, where Node ignores the option. Call this
 * after creating the server and after each `setSecureContext`. It relies on a private property, so
 * Node versions without that property still require a root certificate.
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
