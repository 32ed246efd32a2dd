import { type Int64, toUnsigned } from '@coracle/etcd-protocol'

export function hexId(id: Int64 | undefined): string {
  return toUnsigned(id).toString(16)
}
