/**
 * Typed tables with serializable transactions, indexes, live queries and queues, on etcd or Coracle.
 *
 * @packageDocumentation
 */
export { TablesError, type TablesErrorCode } from './base/errors.ts'
export { database, type OpenDatabase } from './database.ts'
export type { Key, Scalar } from './format/keys.ts'
export type { QueryTables, TransactionTables } from './handles.ts'
export type { CallOutcome, TracedCall } from './observation/calls.ts'
export type {
  CloseOptions,
  DatabaseOptions,
  Definitions,
  QueryOptions,
  ReadOptions,
  TransactionOptions,
} from './options.ts'
export {
  type AddOptions,
  type Delivery,
  type Job,
  type JobPage,
  queue,
  type QueueDefinition,
  type WorkOptions,
} from './queues/definition.ts'
export { JobError } from './queues/failures.ts'
export {
  type Entry,
  type ListOptions,
  type Page,
  type PageOptions,
  table,
  type TableDefinition,
  type TableListOptions,
  type TableReader,
  type TableTypes,
  type TableWriter,
} from './tables/definition.ts'
export type { IndexDeclaration, IndexPath } from './tables/index-options.ts'
export { type Schema, typed } from './tables/schema.ts'
export { ImportError, type ImportOptions, type ImportSource } from './transfer/definition.ts'
export type { CheckIndexOptions, EachOptions, IndexReport } from './scans/definition.ts'
