/**
 * The schema at runtime: the codecs of the messages, and reflection.
 *
 * Field names are those of the .proto files, which the JSON gateway and etcd's documentation use,
 * too.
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
 * The codec of the message with this full name (`etcdserverpb.PutRequest`). Unknown fields, as of
 * newer clients, are ignored.
 *
 * Fields that are absent from the bytes are no own properties of the decoded object but have their
 * zero value through its prototype; absent members of a oneof are null.
 */
export function codecOf<Name extends keyof Messages>(name: Name): Codec<Messages[Name]> {
  return codecIn<Messages[Name]>(codecs[name])
}

/** The same for a name that is only known at runtime. */
export function codecNamed(name: string): Codec<object> {
  return codecIn(classNamed(name))
}

/** The codecs of a method's requests and responses. */
export interface MethodCodecs<Path extends keyof Methods> {
  readonly requests: Codec<Methods[Path]['request']>
  readonly responses: Codec<Methods[Path]['response']>
}

const methods = new Map(METHODS.map((each) => [`${each.service}/${each.method}`, each]))

/** The codecs of the method with this path (`etcdserverpb.KV/Put`). */
export function codecsOf<Path extends keyof Methods>(path: Path): MethodCodecs<Path> {
  const found = methods.get(path)
  if (found === undefined) throw new TypeError(`unknown method ${path}`)
  return {
    requests: codecNamed(found.requestType),
    responses: codecNamed(found.responseType) as MethodCodecs<Path>['responses'],
  }
}

/** The message with zero values for missing fields, as after encoding and decoding. */
export function complete<Message>(codec: Codec<Message>, message: Init<Message>): Message {
  return codec.decode(codec.encode(message))
}

function codecIn<Message>(type: MessageClass<Message>): Codec<Message> {
  return {
    encode: (message) => type.encode(message).finish(),
    decode: (bytes) => type.decode(plain(bytes)),
  }
}

/** A plain Uint8Array, so that decoded keys and values are no Buffers either. */
function plain(bytes: Uint8Array): Uint8Array {
  if (bytes.constructor === Uint8Array) return bytes
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function classNamed(name: string): MessageClass<object> {
  if (!Object.hasOwn(codecs, name)) throw new TypeError(`unknown message ${name}`)
  return codecs[name as keyof Messages]
}

/** A message without any fields, as decoded from no bytes. */
export function emptyMessage(name: string): object {
  return new (classNamed(name))()
}

export function fieldsOf(message: string): readonly FieldSchema[] {
  const fields = MESSAGES[message]
  if (fields === undefined) throw new TypeError(`unknown message ${message}`)
  return fields
}

/** The enum with this full name, or null if the name is not an enum's. */
export function enumOf(name: string): EnumSchema | null {
  return ENUMS[name] ?? null
}

/** The number of a message's field. */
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
