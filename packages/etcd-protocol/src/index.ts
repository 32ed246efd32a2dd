/**
 * The etcd v3 API schema, shared by clients and servers. Message types are in
 * `@coracle/etcd-protocol/wire`, and errors are in `@coracle/etcd-protocol/errors`.
 *
 * @packageDocumentation
 */
export {
  BACKUP_KEYS,
  type BackupStatus,
  measureBackupAge,
  parseBackupStatus,
} from './backup-status.ts'
export { UNKNOWN_CLUSTER_ID } from './cluster-id.ts'
export { Code } from './code.ts'
export { recognizeCopies } from './package-instances.ts'
export { type Freeze, freezeId, freezeOf } from './freeze.ts'
export { FILES, MESSAGES, METHODS } from './generated/tables.ts'
export type { Init } from './init.ts'
export type { RequestOf, ResponseOf } from './schema.ts'
export {
  fromBigInt,
  type Halves,
  type Int64,
  toBigInt,
  toSafeInteger,
  toUnsigned,
} from './int64.ts'
export { escaped, formatKey, hexEscaped } from './key-text.ts'
export type { EnumSchema, FieldSchema, FileSchema, MethodSchema } from './schema-types.ts'
export {
  type Codec,
  codecNamed,
  codecOf,
  codecsOf,
  complete,
  emptyMessage,
  enumOf,
  fieldNumber,
  fieldsOf,
  type MethodCodecs,
} from './schema.ts'
export { CLOSED_CATALOG, TablesLayout } from './tables-layout.ts'
