/** Schema traversal and TypeScript naming helpers. */
import protobuf from 'protobufjs'

/** Lists all messages, including nested messages. */
export function messagesIn(namespace) {
  return allIn(namespace, protobuf.Type)
}

export function enumsIn(namespace) {
  return allIn(namespace, protobuf.Enum)
}

export function methodsIn(namespace) {
  return allIn(namespace, protobuf.Service).flatMap(({ methodsArray }) => methodsArray)
}

function allIn(namespace, kind) {
  return namespace.nestedArray.flatMap((nested) => [
    ...(nested instanceof kind ? [nested] : []),
    ...(nested instanceof protobuf.Namespace ? allIn(nested, kind) : []),
  ])
}

/**
 * Returns the TypeScript name of a protobuf type. For example, `etcdserverpb.Compare.CompareTarget`
 * becomes `Compare_CompareTarget`.
 */
export function typeName({ name, parent }) {
  return parent instanceof protobuf.Type ? `${typeName(parent)}_${name}` : name
}

/** Returns the fully qualified name, e.g. `etcdserverpb.KV`. */
export function fullName(object) {
  return object.fullName.slice(1)
}
