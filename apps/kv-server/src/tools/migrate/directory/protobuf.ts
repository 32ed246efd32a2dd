/** Schemaless protobuf reader for the few fields needed from etcd's files. */
import { toUnsigned } from '@coracle/etcd-protocol'
import protobuf from 'protobufjs/minimal.js'

const VARINT = 0
const LENGTH_DELIMITED = 2

export class Fields {
  readonly #values = new Map<number, (bigint | Uint8Array)[]>()

  constructor(message: Uint8Array) {
    const reader = new protobuf.Reader(message)
    try {
      while (reader.pos < reader.len) {
        const tag = reader.uint32()
        const wireType = tag & 7
        if (wireType === VARINT) this.#add(tag >>> 3, toUnsigned(reader.uint64()))
        else if (wireType === LENGTH_DELIMITED) this.#add(tag >>> 3, reader.bytes())
        else reader.skipType(wireType)
      }
    } catch {
      // The last WAL record may be torn after a crash. Keep the fields decoded so far.
    }
  }

  has(field: number): boolean {
    return this.#values.has(field)
  }

  integers(field: number): readonly bigint[] {
    return this.#values.get(field)?.filter((value) => typeof value === 'bigint') ?? []
  }

  number(field: number): number {
    return Number(this.integers(field)[0] ?? 0)
  }

  text(field: number): string {
    return new TextDecoder().decode(this.#bytes(field))
  }

  message(field: number): Fields {
    return new Fields(this.#bytes(field))
  }

  #bytes(field: number): Uint8Array {
    return this.#values.get(field)?.find((value) => typeof value !== 'bigint') ?? new Uint8Array(0)
  }

  #add(field: number, value: bigint | Uint8Array): void {
    const values = this.#values.get(field)
    if (values === undefined) this.#values.set(field, [value])
    else values.push(value)
  }
}
