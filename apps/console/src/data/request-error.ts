import type { Failure } from '../api.ts'

export class RequestError extends Error {
  readonly reason: Failure['reason'] | 'disconnected'

  constructor(reason: RequestError['reason'], message: string) {
    super(message)
    this.reason = reason
  }

  /** Anything but an answer of the server is a broken connection. */
  static of(error: unknown): RequestError {
    return error instanceof RequestError
      ? error
      : new RequestError('disconnected', 'The server does not answer.')
  }

  /** Asking again may help; a write may have been applied. */
  get isTemporary(): boolean {
    return this.reason === 'disconnected' || this.reason === 'unavailable'
  }
}
