/** Reads protobuf messages without their schema: etcd's files need only a few fields. */
export class Fields {
  readonly #values = new Map<number, (bigint | Uint8Array)[]>()

  constructor(message: Uint8Array) {
    let at = 0
    const varint = (): bigint => {
      let value = 0n
      for (let shift = 0n; ; shift += 7n) {
        const byte = message[at++] ?? 0
        value |= BigInt(byte & 0x7f) << shift
        if (byte < 0x80 || shift === 63n) return value
      }
    }
    while (at < message.length) {
      const tag = Number(varint())
      const wireType = tag & 7
      if (wireType === 0) this.#add(tag >>> 3, varint())
      else if (wireType === 2) {
        const length = Number(varint())
        this.#add(tag >>> 3, message.subarray(at, at + length))
        at += length
      } else at += wireType === 1 ? 8 : 4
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
