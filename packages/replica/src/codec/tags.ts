/**
 * CBOR tags (RFC 8949, section 3.4). These values are persisted in the Raft log and in snapshots.
 */
export const TAGS = {
  /** Seconds since the Unix epoch. */
  date: 1,
  bigint: 2,
  negativeBigint: 3,
  /** Marks a value that is referenced again later in the encoding. */
  shared: 28,
  /** A back-reference to a shared value, by index. */
  reference: 29,
  /** Marks a byte string as a Uint8Array. Untagged byte strings decode as Buffers. */
  uint8Array: 64,
  /** UTF-16 encoding for strings with lone surrogates, which UTF-8 cannot represent. */
  utf16: 69,
  set: 258,
  /** Marks a CBOR map as a JavaScript Map. Untagged maps decode as plain objects. */
  map: 259,
  /**
   * Marks a null-prototype object, in log format 2 and later. This tag is not registered with IANA.
   */
  bare: 53_001,
} as const
