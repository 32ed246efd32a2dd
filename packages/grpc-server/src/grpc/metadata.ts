/** Request metadata. */
export class Metadata {
  readonly #fields: readonly string[]

  /** `fields` is a flat list of alternating names and values, and must not be modified. */
  constructor(fields: readonly string[]) {
    this.#fields = fields
  }

  get(name: string): string | undefined {
    const fields = this.#fields
    for (let at = 0; at < fields.length; at += 2) if (fields[at] === name) return fields[at + 1]
    return undefined
  }

  entries(): readonly (readonly [name: string, value: string])[] {
    const entries: [string, string][] = []
    for (let at = 0; at < this.#fields.length; at += 2)
      entries.push([this.#fields[at] as string, this.#fields[at + 1] as string])
    return entries
  }
}

/** Decodes the value of a `-bin` field. */
export function decodeBinary(value: string): Uint8Array {
  // A proxy may have joined several values with commas.
  const [first = ''] = value.split(',')
  return new Uint8Array(Buffer.from(first, 'base64'))
}

/** Whether the value is base64; padding is optional in gRPC. */
export function isBinary(value: string): boolean {
  return value.split(',').every((each) => /^[A-Za-z0-9+/]*={0,2}$/.test(each.trim()))
}
