/** Types that describe the schema at runtime. */

/** A method in a .proto file. */
export interface MethodSchema {
  /** With its package: `etcdserverpb.KV`. */
  readonly service: string
  readonly method: string
  readonly requestType: string
  readonly responseType: string
  readonly requestStream: boolean
  readonly responseStream: boolean
}

export interface FieldSchema {
  readonly name: string
  readonly number: number
  /** A scalar type of protobuf, or the full name of a message or an enum. */
  readonly type: string
  readonly repeated?: true
  /** The oneof of the field. */
  readonly oneof?: string
}

/** The values of an enum by name. */
export type EnumSchema = Readonly<Record<string, number>>

/** A .proto file. */
export interface FileSchema {
  readonly name: string
  /** The imported files. */
  readonly dependencies: readonly string[]
  /** The full names of its messages, enums, services and methods. */
  readonly symbols: readonly string[]
  /** An encoded FileDescriptorProto. */
  readonly base64: string
}
