/**
 * Compatibility re-exports. New code should import `@coracle/etcd-protocol`.
 *
 * @packageDocumentation
 */
export {
  type Codec,
  codecOf,
  codecsOf,
  fieldNumber,
  fromBigInt,
  type Halves,
  type Init,
  type Int64,
  type MethodCodecs,
  toBigInt,
  toSafeInteger,
  toUnsigned,
} from '@coracle/etcd-protocol'
export * from '@coracle/etcd-protocol/wire'
