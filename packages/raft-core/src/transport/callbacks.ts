/**
 * Guards the application's callbacks that run in socket event handlers. Any remote host can trigger
 * them, so a failure must affect only that connection.
 */
import { catchRejection, guardCallback, warnOfFailure } from '../warnings/callbacks.ts'

/** Wraps `onHttp`, so that a failure closes the connection and emits a warning. */
export function guardHttpHandler<Socket extends { destroy(): unknown }>(
  onHttp: (socket: Socket) => unknown,
): (socket: Socket) => void {
  const warn = warnOfFailure('onHttp')
  return (socket) =>
    guardCallback(onHttp, (error) => {
      socket.destroy()
      warn(error)
    })(socket)
}

const warnOfIdentityCheck = /* @__PURE__ */ warnOfFailure('checkServerIdentity')
const warnOfExplain = /* @__PURE__ */ warnOfFailure('explain')

/** Wraps `checkServerIdentity`, so that an exception or a promise rejects the peer. */
export function guardIdentityCheck<Certificate>(
  check: (host: string, certificate: Certificate) => Error | undefined,
): typeof check {
  return (host, certificate) => {
    try {
      const result = check(host, certificate)
      catchRejection(result, warnOfIdentityCheck)
      return result instanceof Promise
        ? new TypeError('checkServerIdentity must not be async')
        : result
    } catch (error) {
      return error instanceof Error ? error : new Error(String(error))
    }
  }
}

/** Describes a TLS handshake error with `explain`. Falls back to the error's own message. */
export function explainTlsError<Socket>(
  tls: { readonly explain?: (error: Error, caller: Socket) => string } | null,
  error: Error,
  caller: Socket,
): string {
  try {
    const explanation = tls?.explain?.(error, caller)
    catchRejection(explanation, warnOfExplain)
    if (typeof explanation === 'string') return explanation
  } catch (failure) {
    warnOfExplain(failure)
  }
  return error.message
}
