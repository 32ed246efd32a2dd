/**
 * Reads and writes bbolt databases as streams.
 *
 * @packageDocumentation
 */
export { BoltFileError } from './error.ts'
export type { BoltSource } from './pages.ts'
export {
  type BoltBucket,
  type BoltEntry,
  type BoltFile,
  type BoltFileOptions,
  openBolt,
} from './reader.ts'
export { checkBolt } from './check.ts'
export {
  type BoltMeter,
  boltMeter,
  type BoltSize,
  type BoltWriter,
  boltWriter,
  type BoltWriterOptions,
} from './writer.ts'
