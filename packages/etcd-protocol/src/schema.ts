/**
 * Message codecs and runtime reflection.
 *
 * Field names match the .proto files, the JSON gateway and etcd's documentation.
 */
import { codecs, type MessageClass } from './generated/codecs.js'
import type { Init } from './init.ts'
import type { EnumSchema, FieldSchema } from './schema-types.ts'
import { ENUMS, MESSAGES, METHODS } from './generated/tables.ts'
import type { Messages, Methods } from './generated/wire.ts'

/** Encodes and decodes messages of one type. `decode` throws on malformed bytes. */
export interface Codec<Message> {
  encode(message: Init<Message>): Uint8Array
  decode(bytes: Uint8Array): Message
}

/**
 * Returns the codec for a fully qualified message name, such as `etcdserverpb.PutRequest`. Unknown
 * fields are ignored.
 *
 * Decoded messages inherit default values for absent fields from their prototype. Unset oneof
 * fields are null.
 */
export function codecOf<Name extends keyof Messages>(name: Name): Codec<Messages[Name]> {
  return codecIn<Messages[Name]>(codecs[name])
}

/** Like `codecOf`, for a name that is only known at runtime. */
export function codecNamed(name: string): Codec<object> {
  return codecIn(classNamed(name))
}

/** A method's request and response codecs. */
export interface MethodCodecs<Path extends keyof Methods> {
  readonly requests: Codec<Methods[Path]['request']>
  readonly responses: Codec<Methods[Path]['response']>
}

const methods = new Map(METHODS.map((each) => [`${each.service}/${each.method}`, each]))

/** Returns the codecs for a method path, such as `etcdserverpb.KV/Put`. */
export function codecsOf<Path extends keyof Methods>(path: Path): MethodCodecs<Path> {
  const found = methods.get(path)
  if (found === undefined) throw new TypeError(`unknown method ${path}`)
  return {
    requests: codecNamed(found.requestType),
    responses: codecNamed(found.responseType) as MethodCodecs<Path>['responses'],
  }
}

/** Fills in default values by round-tripping the message through the codec. */
export function complete<Message>(codec: Codec<Message>, message: Init<Message>): Message {
  return codec.decode(codec.encode(message))
}

function codecIn<Message>(type: MessageClass<Message>): Codec<Message> {
  return {
    encode: (message) => type.encode(message).finish(),
    decode: (bytes) => type.decode(plain(bytes)),
  }
}

/** Converts to a plain Uint8Array, so that decoded keys and values are not Buffers. */
function plain(bytes: Uint8Array): Uint8Array {
  if (bytes.constructor === Uint8Array) return bytes
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function classNamed(name: string): MessageClass<object> {
  if (!Object.hasOwn(codecs, name)) throw new TypeError(`unknown message ${name}`)
  return codecs[name as keyof Messages]
}

/** Creates a message with no fields set. */
export function emptyMessage(name: string): object {
  return new (classNamed(name))()
}

export function fieldsOf(message: string): readonly FieldSchema[] {
  const fields = MESSAGES[message]
  if (fields === undefined) throw new TypeError(`unknown message ${message}`)
  return fields
}

/** Looks up an enum by its fully qualified name. Returns null if it is not found. */
export function enumOf(name: string): EnumSchema | null {
  return ENUMS[name] ?? null
}

/** Returns a protobuf field number. */
export function fieldNumber<Name extends keyof Messages>(
  message: Name,
  field: keyof Messages[Name] & string,
): number {
  const found = fieldsOf(message).find(({ name }) => name === field)
  if (found === undefined) throw new TypeError(`${message} has no field ${field}`)
  return found.number
}

/** The request type of a method. */
export type RequestOf<Path extends keyof Methods> = Methods[Path]['request']

/** The response type of a method. */
export type ResponseOf<Path extends keyof Methods> = Init<Methods[Path]['response']>
