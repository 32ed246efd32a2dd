import type { Failure } from '../api.ts'

const MAX_CAUSE_LENGTH = 200

export class RequestError extends Error {
  readonly reason: Failure['reason'] | 'disconnected'
  readonly outcome: Failure['outcome']

  constructor(reason: RequestError['reason'], message: string, outcome?: Failure['outcome']) {
    super(message)
    this.reason = reason
    this.outcome = outcome ?? (this.isTemporary ? 'unknown' : 'not-applied')
  }

  /** Treats any error other than a `RequestError` as a connection failure. */
  static of(error: unknown): RequestError {
    return error instanceof RequestError
      ? error
      : new RequestError('disconnected', 'The server is not responding.')
  }

  /**
   * Parses an error response. The body is normally a JSON `Failure`, but proxies and the server's
   * HTTP access checks use other formats.
   */
  static async read(response: Response): Promise<RequestError> {
    const { status, headers } = response
    const text = await response.text()
    const type = headers.get('content-type') ?? ''
    const {
      reason,
      message = '',
      outcome,
    } = type.startsWith('application/json') ? parseFailure(text) : {}
    if (reason) return new RequestError(reason, message, outcome)
    const detail = type.startsWith('text/html') ? /<title>([^<]*)/i.exec(text)?.[1] : text
    const cause = detail
      ?.replace(/^\d{3} /, '')
      .trim()
      .slice(0, MAX_CAUSE_LENGTH)
    const summary = `HTTP ${status}${cause ? `: ${cause}` : ''}`
    return status >= 500
      ? new RequestError('disconnected', `The server is not responding (${summary}).`)
      : new RequestError(
          'refused',
          `A proxy or the server rejected the request before it reached the cluster (${summary}).`,
        )
  }

  /** Whether a retry may succeed. */
  get isTemporary(): boolean {
    return this.reason === 'disconnected' || this.reason === 'unavailable'
  }
}

/** Returns an empty object if the body is invalid JSON. */
function parseFailure(text: string): Partial<Failure> {
  try {
    return (JSON.parse(text) as Partial<Failure> | null) ?? {}
  } catch {
    return {}
  }
}
