/** Workaround for a TLS option that Node ignores on servers. */

interface TlsServer {
  readonly _sharedCreds?: { readonly context: { setAllowPartialTrustChain?(): void } }
}

/**
 * Enables `allowPartialTrustChain` on a TLS server, because Node.js ignores this option for
 * servers. Call this function after creating the server and after each `setSecureContext`.
 *
 * The workaround uses a private Node.js property. If that property is missing, the function does
 * nothing, and the server accepts only chains that end in a trusted root certificate.
 */
export function applyPartialChains(
  server: object,
  tls: { readonly allowPartialTrustChain?: boolean | undefined },
): void {
  if (tls.allowPartialTrustChain !== true) return
  const { _sharedCreds: shared }: TlsServer = server
  shared?.context.setAllowPartialTrustChain?.()
}
