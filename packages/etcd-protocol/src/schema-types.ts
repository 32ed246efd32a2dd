/** Types that describe the schema at runtime. */

/** A method in a .proto file. */
export interface MethodSchema {
  /** The fully qualified service name, for example `etcdserverpb.KV`. */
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
  /** A protobuf scalar type, or a fully qualified message or enum name. */
  readonly type: string
  readonly repeated?: true
  /** The name of the oneof that contains this field. */
  readonly oneof?: string
}

/** Maps the names in an enum to their numeric values. */
export type EnumSchema = Readonly<Record<string, number>>

/** A .proto file. */
export interface FileSchema {
  readonly name: string
  /** The imported files. */
  readonly dependencies: readonly string[]
  /** Fully qualified names of the file's messages, enums, services and methods. */
  readonly symbols: readonly string[]
  /** An encoded FileDescriptorProto. */
  readonly base64: string
}
