import { fromBigInt } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import type * as kv from '@coracle/kv-state-machine'

/** Converts a stored key-value pair to the wire format. */
export function keyValue(pair: kv.KeyValue): wire.KeyValue {
  return {
    key: pair.key,
    create_revision: pair.createRevision,
    mod_revision: pair.modRevision,
    version: pair.version,
    value: pair.value,
    lease: fromBigInt(pair.lease),
  }
}
