/**
 * HPACK encoder for responses (RFC 7541). Nearly all blocks are the HEADERS and the trailers of a
 * successful call. Both are added to the dynamic table when first sent, at fixed positions, and
 * take one or two bytes afterwards. All other fields are literals without indexing.
 */
import { TABLE_BYTES } from './hpack-decoder.ts'
import { STATIC_TABLE } from './static-table.ts'

const CONTENT_TYPE = 'application/grpc'
const STATUS_200 = 0x88
/** Size of both entries in the peer's table, including 32 bytes of overhead per entry. */
const ENTRIES_BYTES = 'content-type'.length + CONTENT_TYPE.length + 'grpc-status0'.length + 64

const LITERAL = 0x00
const INDEXED_LITERAL = 0x40
const INDEXED = 0x80
const SIZE_UPDATE = 0x20
const FIRST_DYNAMIC = 62

const STATIC_NAMES: ReadonlyMap<string, number> = staticNames()

/** `:status: 200` and the content type as literals without indexing. */
const PLAIN_HEADERS = Uint8Array.of(
  STATUS_200,
  ...literal(LITERAL, 0x0f, 'content-type', CONTENT_TYPE),
)
const PLAIN_OK = Uint8Array.from(literal(LITERAL, 0x0f, 'grpc-status', '0'))
/** Response headers with incremental indexing, which adds the content type to the dynamic table. */
const FIRST_HEADERS = Uint8Array.of(
  STATUS_200,
  ...literal(INDEXED_LITERAL, 0x3f, 'content-type', CONTENT_TYPE),
)
const FIRST_OK = Uint8Array.from(literal(INDEXED_LITERAL, 0x3f, 'grpc-status', '0'))
/** Indexed response headers, before and after `grpc-status` is added to the dynamic table. */
const HEADERS_ALONE = Uint8Array.of(STATUS_200, INDEXED | FIRST_DYNAMIC)
const HEADERS_SECOND = Uint8Array.of(STATUS_200, INDEXED | (FIRST_DYNAMIC + 1))
const INDEXED_OK = Uint8Array.of(INDEXED | FIRST_DYNAMIC)

export class HpackEncoder {
  /** Number of entries in the peer's dynamic table: the content type, then the status. */
  #inserted = 0
  #usesTable = true
  #tableBytes = TABLE_BYTES
  /** Table size to announce in the next header block, if any. */
  #pendingSizeUpdate: number | null = null

  /**
   * The peer's SETTINGS_HEADER_TABLE_SIZE. The next block must acknowledge a smaller table (section
   * 4.2).
   */
  set maxTableBytes(bytes: number) {
    if (bytes >= this.#tableBytes) return
    this.#tableBytes = bytes
    if (bytes < ENTRIES_BYTES) this.#usesTable = false
    this.#pendingSizeUpdate = this.#usesTable ? bytes : 0
  }

  /** The HEADERS of a gRPC response. */
  responseHeaders(): Uint8Array {
    if (this.#pendingSizeUpdate !== null) return this.#afterSizeUpdate(() => this.responseHeaders())
    if (!this.#usesTable) return PLAIN_HEADERS
    if (this.#inserted === 0) {
      this.#inserted = 1
      return FIRST_HEADERS
    }
    return this.#inserted === 1 ? HEADERS_ALONE : HEADERS_SECOND
  }

  /**
   * Encodes the trailers for a successful call. Must not be the connection's first header block.
   */
  okTrailers(): Uint8Array {
    if (this.#pendingSizeUpdate !== null) return this.#afterSizeUpdate(() => this.okTrailers())
    if (!this.#usesTable) return PLAIN_OK
    if (this.#inserted === 2) return INDEXED_OK
    // The status must follow the content type in the table; `HEADERS_SECOND` depends on it.
    if (this.#inserted === 0) return PLAIN_OK
    this.#inserted = 2
    return FIRST_OK
  }

  /** Encodes any fields; `:status` must come first if present. */
  fields(fields: readonly (readonly [name: string, value: string])[]): Uint8Array {
    if (this.#pendingSizeUpdate !== null) return this.#afterSizeUpdate(() => this.fields(fields))
    return Uint8Array.from(fields.flatMap(([name, value]) => literal(LITERAL, 0x0f, name, value)))
  }

  #afterSizeUpdate(block: () => Uint8Array): Uint8Array {
    const size = this.#pendingSizeUpdate as number
    this.#pendingSizeUpdate = null
    if (size === 0) this.#inserted = 0
    return Uint8Array.of(...integer(SIZE_UPDATE, 0x1f, size), ...block())
  }
}

function literal(kind: number, mask: number, name: string, value: string): number[] {
  const index = STATIC_NAMES.get(name)
  const start = index === undefined ? [kind, ...text(name)] : integer(kind, mask, index)
  return [...start, ...text(value)]
}

/** Encodes a latin1 string literal. Literals are rare, so Huffman coding is not used. */
function text(value: string): number[] {
  return [...integer(0, 0x7f, value.length), ...Buffer.from(value, 'latin1')]
}

function integer(kind: number, mask: number, value: number): number[] {
  if (value < mask) return [kind | value]
  const bytes = [kind | mask]
  let rest = value - mask
  for (; rest > 0x7f; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80)
  return [...bytes, rest]
}

function staticNames(): Map<string, number> {
  const names = new Map<string, number>()
  for (let at = 0; at < STATIC_TABLE.length; at += 2) {
    const name = STATIC_TABLE[at] as string
    if (!names.has(name)) names.set(name, at / 2 + 1)
  }
  return names
}
