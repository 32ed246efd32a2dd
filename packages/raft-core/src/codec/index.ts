/** Versioned binary formats used by storage and transport implementations. */
export {
  encodeMessage,
  decodeMessage,
  encodeMessageParts,
  type Ends,
  MESSAGE_VERSION,
} from './messages.ts'
export { CodecError, Reader, Writer } from './bytes.ts'
export { crc32 } from './crc32.ts'
export { type EntryRun, entryRunBytes, readEntryRun, writeEntryRun } from './entry-run.ts'
export { readHeldSnapshot, writeHeldSnapshot } from './held-snapshot.ts'
export * from './records.ts'
