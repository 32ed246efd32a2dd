/**
 * Validates HTTP/2 (RFC 9113, section 8) and gRPC request headers. Error messages match grpc-go's.
 */
import { ACCEPTED_ENCODINGS, GZIP } from '../grpc/compression.ts'
import { isBinary, Metadata } from '../grpc/metadata.ts'
import { Code } from '../grpc/status.ts'

/** The response to a request that is rejected before it reaches a handler. */
export interface Rejection {
  readonly httpStatus: number
  readonly code: number
  readonly message: string
  /** The supported encodings, for `grpc-accept-encoding`. */
  readonly accepted?: string
}

/**
 * Parsed request headers. Immutable, because requests with identical header blocks share an
 * instance.
 */
export interface RequestHead {
  readonly path: string
  readonly metadata: Metadata
  /** The client's `grpc-timeout`, or null if it has none. */
  readonly timeoutMs: number | null
  readonly contentLength: number | null
  /** Messages may be compressed with gzip. */
  readonly isGzip: boolean
  /** The error to send if this is not a valid gRPC request, otherwise null. */
  readonly rejection: Rejection | null
  /** Plain HTTP request data, or null for a gRPC request. */
  readonly http: HttpHead | null
}

/** The headers of a non-gRPC request, excluding the path. */
export interface HttpHead {
  readonly method: string
  /** The `:authority` pseudo-header, or an empty string if absent. */
  readonly authority: string
  /** Alternating names and values, excluding pseudo-headers. */
  readonly fields: readonly string[]
}

interface PseudoFields {
  ':method'?: string
  ':scheme'?: string
  ':authority'?: string
  ':path'?: string
}

interface Parsed {
  readonly pseudo: PseudoFields
  /** Fields other than those reserved by HTTP or gRPC. */
  readonly metadata: string[]
  contentType: string
  timeout: string | null
  encoding: string
  contentLength: number | null
  badBinary: { readonly name: string; readonly value: string } | null
}

/** Parses request headers. Returns null if they are malformed, which is a stream error. */
export function requestHead(fields: readonly string[]): RequestHead | null {
  const parsed = parse(fields)
  if (parsed === null) return null
  const { pseudo, metadata, timeout, contentLength } = parsed
  const { ':method': method, ':path': path, ':scheme': scheme } = pseudo
  if (method === undefined || scheme === undefined || !path) return null
  const timeoutMs = timeout === null ? null : parseTimeout(timeout)
  return {
    path,
    metadata: new Metadata(metadata),
    timeoutMs: timeoutMs ?? null,
    contentLength,
    isGzip: parsed.encoding === GZIP,
    rejection: findRejection(parsed, method, timeoutMs),
    http: isGrpc(parsed.contentType) ? null : httpHead(fields, method, pseudo[':authority']),
  }
}

/** Parsed request headers together with their raw fields. */
export interface ParsedHead {
  readonly fields: readonly string[]
  readonly head: RequestHead
}

/**
 * Reuses validated headers if `fields` differs only in `grpc-timeout`, and returns null otherwise.
 * This is the fast path for calls with deadlines, which always miss the header block cache.
 */
export function withOtherTimeout(known: ParsedHead, fields: readonly string[]): RequestHead | null {
  if (known.head.rejection !== null || fields.length !== known.fields.length) return null
  let timeoutMs: number | null | undefined = null
  for (let at = 0; at < fields.length; at += 2) {
    if (fields[at] !== known.fields[at]) return null
    if (fields[at] === 'grpc-timeout') timeoutMs = parseTimeout(fields[at + 1] as string)
    else if (fields[at + 1] !== known.fields[at + 1]) return null
    if (timeoutMs === undefined) return null
  }
  return { ...known.head, timeoutMs }
}

/** Matches by prefix, as etcd does. Variants such as gRPC-Web therefore get a gRPC error. */
function isGrpc(contentType: string): boolean {
  return contentType.startsWith('application/grpc')
}

function httpHead(fields: readonly string[], method: string, authority = ''): HttpHead {
  const first = fields.findIndex((name, at) => at % 2 === 0 && !name.startsWith(':'))
  return { method, authority, fields: first < 0 ? [] : fields.slice(first) }
}

/** Whether the fields are valid trailers. Their content is ignored. */
export function areTrailers(fields: readonly string[]): boolean {
  const parsed = parse(fields)
  return parsed !== null && Object.keys(parsed.pseudo).length === 0
}

function findRejection(
  { contentType, timeout, encoding, badBinary }: Parsed,
  method: string,
  timeoutMs: number | undefined | null,
): Rejection | null {
  const refuse = (httpStatus: number, code: number, message: string): Rejection => {
    return { httpStatus, code, message }
  }
  if (!/^application\/grpc(?:$|[+;])/.test(contentType))
    return refuse(
      415,
      Code.INVALID_ARGUMENT,
      `invalid gRPC request content-type ${JSON.stringify(contentType)}`,
    )
  if (timeoutMs === undefined)
    return refuse(400, Code.INTERNAL, `malformed grpc-timeout: ${JSON.stringify(timeout)}`)
  if (badBinary !== null)
    return refuse(
      400,
      Code.INTERNAL,
      `malformed binary metadata ${JSON.stringify(badBinary.value)} in header ${JSON.stringify(badBinary.name)}`,
    )
  if (method !== 'POST')
    return refuse(
      405,
      Code.INTERNAL,
      `Received a HEADERS frame with :method ${JSON.stringify(method)} which should be POST`,
    )
  if (encoding !== '' && encoding !== 'identity' && encoding !== GZIP)
    return {
      httpStatus: 200,
      code: Code.UNIMPLEMENTED,
      message: `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(encoding)}`,
      accepted: ACCEPTED_ENCODINGS,
    }
  return null
}

function parse(fields: readonly string[]): Parsed | null {
  const parsed: Parsed = {
    pseudo: {},
    metadata: [],
    contentType: '',
    timeout: null,
    encoding: '',
    contentLength: null,
    badBinary: null,
  }
  for (let at = 0; at < fields.length; at += 2) {
    const name = fields[at] as string
    const value = fields[at + 1] as string
    if (!isValue(value)) return null
    if (name.startsWith(':')) {
      const isFirst = parsed.metadata.length === 0 && parsed.contentType === ''
      if (!isFirst || !takePseudo(parsed.pseudo, name, value)) return null
    } else if (!takeField(parsed, name, value)) return null
  }
  return parsed
}

/** Accepts an empty or invalid `:authority`, as Go does. */
function takePseudo(pseudo: PseudoFields, name: string, value: string): boolean {
  switch (name) {
    case ':method':
    case ':scheme':
    case ':authority':
    case ':path':
      if (pseudo[name] !== undefined) return false
      pseudo[name] = value
      return true
    default:
      return false
  }
}

/**
 * Parses a reserved header, or stores any other header as metadata. Returns false if it is invalid.
 */
function takeField(parsed: Parsed, name: string, value: string): boolean {
  switch (name) {
    case 'content-type':
      parsed.contentType = value
      return true
    case 'te':
      return value === 'trailers'
    case 'grpc-timeout':
      parsed.timeout = value
      return true
    case 'grpc-encoding':
      parsed.encoding = value
      return true
    case 'content-length':
      if (!/^\d{1,15}$/.test(value)) return false
      parsed.contentLength = Number(value)
      return true
    case 'connection':
    case 'proxy-connection':
    case 'keep-alive':
    case 'transfer-encoding':
    case 'upgrade':
      return false
    case 'grpc-accept-encoding':
    case 'grpc-message-type':
      return true
    default:
      if (!isName(name)) return false
      if (name.endsWith('-bin') && !isBinary(value)) parsed.badBinary ??= { name, value }
      parsed.metadata.push(name, value)
      return true
  }
}

/** Header names must be lowercase tokens (RFC 9113, section 8.2.1). */
function isName(name: string): boolean {
  return /^[!#$%&'*+\-.^_`|~0-9a-z]+$/.test(name)
}

function isValue(value: string): boolean {
  return !/[\0\r\n]|^[ \t]|[ \t]$/.test(value)
}

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
}

/** Parses at most eight digits and a unit; undefined for anything else. */
function parseTimeout(timeout: string): number | undefined {
  if (!/^\d{1,8}[HMSmun]$/.test(timeout)) return undefined
  return Number.parseInt(timeout, 10) * (UNIT_MS[timeout.charAt(timeout.length - 1)] as number)
}
