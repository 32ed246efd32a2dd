/** CBOR tags (RFC 8949, section 3.4). These values are persisted in logs and snapshots. */
export const TAGS = {
  /** Seconds since the Unix epoch. */
  date: 1,
  bigint: 2,
  negativeBigint: 3,
  /** Marks a value that occurs again later. */
  shared: 28,
  /** A back-reference to a shared value, by index. */
  reference: 29,
  /** Untagged byte strings decode as Buffers. */
  uint8Array: 64,
  /** UTF-16 encoding for strings with lone surrogates, which UTF-8 cannot represent. */
  utf16: 69,
  set: 258,
  /** Untagged maps decode as plain objects. */
  map: 259,
  /** A null-prototype object (format 2 and later). This tag is not registered with IANA. */
  bare: 53_001,
} as const
