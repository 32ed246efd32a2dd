/** Lists the parts of the schema, and gives them their names in TypeScript. */
import protobuf from 'protobufjs'

/** All messages, including those that are nested in others. */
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

/** A nested type is named after its parents, as in `Compare_CompareTarget`. The package is left out. */
export function typeName({ name, parent }) {
  return parent instanceof protobuf.Type ? `${typeName(parent)}_${name}` : name
}

/** The name with its package, such as `etcdserverpb.KV`. */
export function fullName(object) {
  return object.fullName.slice(1)
}
