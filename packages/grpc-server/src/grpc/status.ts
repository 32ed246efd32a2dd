/** gRPC status codes, and the encoding of status messages. */

/** gRPC's status codes by name. */
export const Code = {
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
} as const

/** The status of a failed call. */
export interface Status {
  /** One of {@link Code}, other than OK. */
  readonly code: number
  readonly message: string
}

/**
 * Thrown by a handler to end its call with a status. Any other error with a valid `code` has the
 * same effect.
 */
export class GrpcError extends Error implements Status {
  override readonly name = 'GrpcError'
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

/**
 * Converts an error to a status. An error without a gRPC code indicates a bug and maps to UNKNOWN,
 * with its message but no stack trace.
 */
export function statusOf(error: unknown): Status {
  if (isStatus(error)) return { code: error.code, message: error.message }
  return { code: Code.UNKNOWN, message: error instanceof Error ? error.message : 'unknown error' }
}

function isStatus(error: unknown): error is Status {
  if (typeof error !== 'object' || error === null) return false
  const { code, message } = error as Partial<Status>
  return typeof message === 'string' && Number.isInteger(code) && isFailure(code as number)
}

function isFailure(code: number): boolean {
  return code >= Code.CANCELLED && code <= Code.UNAUTHENTICATED
}

/** Percent-encodes characters outside printable ASCII, as `grpc-message` requires. */
export function encodeStatusMessage(message: string): string {
  if (/^[ -$&-~]*$/.test(message)) return message
  let encoded = ''
  for (const byte of new TextEncoder().encode(message)) {
    const isPlain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25
    encoded += isPlain
      ? String.fromCharCode(byte)
      : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`
  }
  return encoded
}
