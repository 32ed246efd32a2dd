/** Versioned binary formats used by storage and transport implementations. */
export { encodeMessage, decodeMessage, type Ends } from './messages.ts'
export { CodecError } from './bytes.ts'
export { crc32 } from './crc32.ts'
export { decodeEntry, encodeEntry } from './records.ts'
