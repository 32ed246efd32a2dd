/** The CBOR tags (RFC 8949, section 3.4) of the format. Logs and snapshots contain them. */
export const TAGS = {
  /** Seconds since 1970. */
  date: 1,
  bigint: 2,
  negativeBigint: 3,
  /** Marks a value that occurs again later. */
  shared: 28,
  /** The number of an earlier shared value. */
  reference: 29,
  /** Bytes without a tag are a Buffer. */
  uint8Array: 64,
  /** The code units of a string with a lone surrogate, which UTF-8 cannot hold. */
  utf16: 69,
  set: 258,
  /** A map without a tag is a plain object. */
  map: 259,
  /** An object that inherits nothing; from format 2 on. The number is not registered. */
  bare: 53_001,
} as const
