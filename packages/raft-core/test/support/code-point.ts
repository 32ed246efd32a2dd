import * as fc from 'fast-check'

/**
 * Any code point except a surrogate. Equivalent to the `binary` unit of `fc.string`, which takes a
 * second to build a table of all code points and never frees it.
 */
export const codePoint: fc.Arbitrary<string> = fc.nat(0x10_ffff - 0x8_00).map(
  (at) => String.fromCodePoint(at < 0xd8_00 ? at : at + 0x8_00),
  // fast-check uses the inverse to insert ASCII strings such as `__proto__`.
  (text) => (typeof text === 'string' && text.length === 1 ? text.charCodeAt(0) : -1),
)
