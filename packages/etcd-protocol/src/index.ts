/**
 * The etcd v3 API schema, shared by clients and servers. Message types are in
 * `@coracle/etcd-protocol/wire`, and errors are in `@coracle/etcd-protocol/errors`.
 *
 * @packageDocumentation
 */
export { Code } from './code.ts'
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
export type { FieldSchema, FileSchema, MethodSchema } from './schema-types.ts'
export {
  type Codec,
  codecNamed,
  codecOf,
  codecsOf,
  fieldNumber,
  type MethodCodecs,
} from './schema.ts'
