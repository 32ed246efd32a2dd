/** Builds protoc-style file descriptors for gRPC reflection, one per package. */
import protobuf from 'protobufjs'
import descriptor from 'protobufjs/ext/descriptor.js'

/**
 * Returns each package's file name, dependencies, fully qualified symbols and encoded
 * FileDescriptorProto.
 */
export function describeFiles(root) {
  return packagesIn(root).map(describePackage)
}

/** Lists the packages: namespaces that directly contain a message, enum or service. */
function packagesIn(namespace) {
  const inside = namespace.nestedArray.filter(isPlain).flatMap(packagesIn)
  return namespace.nestedArray.every(isPlain) ? inside : [namespace, ...inside]
}

function isPlain(nested) {
  return (
    nested instanceof protobuf.Namespace &&
    !(nested instanceof protobuf.Type) &&
    !(nested instanceof protobuf.Service)
  )
}

function describePackage(namespace) {
  const messages = namespace.nestedArray.filter((each) => each instanceof protobuf.Type)
  const enums = namespace.nestedArray.filter((each) => each instanceof protobuf.Enum)
  const services = namespace.nestedArray.filter((each) => each instanceof protobuf.Service)
  const name = fileNameOf(namespace)
  const referred = [...messages.flatMap(referencesOf), ...services.flatMap(typesOf)]
  const files = referred.map((type) => fileNameOf(packageOf(type)))
  const dependencies = [...new Set(files)].filter((file) => file !== name)
  const file = descriptor.FileDescriptorProto.create({
    name,
    package: namespace.fullName.slice(1),
    dependency: dependencies,
    messageType: messages.map(describeMessage),
    enumType: enums.map(describeEnum),
    service: services.map(describeService),
    syntax: 'proto3',
  })
  return {
    name,
    dependencies,
    symbols: namespace.nestedArray.flatMap(symbolsIn),
    bytes: descriptor.FileDescriptorProto.encode(file).finish(),
  }
}

function fileNameOf(namespace) {
  return `${namespace.fullName.slice(1)}.proto`
}

function packageOf(type) {
  const { parent } = type
  if (parent === null) throw new TypeError(`${type.fullName} is in no package`)
  return isPlain(parent) ? parent : packageOf(parent)
}

/** Lists the message and enum types that a message refers to. */
function referencesOf(type) {
  const own = type.fieldsArray.flatMap(({ resolvedType }) => resolvedType ?? [])
  const inside = type.nestedArray.filter((each) => each instanceof protobuf.Type)
  return [...own, ...inside.flatMap(referencesOf)]
}

function typesOf(service) {
  return service.methodsArray
    .flatMap((method) => [method.resolvedRequestType ?? [], method.resolvedResponseType ?? []])
    .flat()
}

function symbolsIn(nested) {
  const own = nested.fullName.slice(1)
  if (nested instanceof protobuf.Service)
    return [own, ...nested.methodsArray.map((method) => `${own}.${method.name}`)]
  if (nested instanceof protobuf.Type) return [own, ...nested.nestedArray.flatMap(symbolsIn)]
  return nested instanceof protobuf.Enum ? [own] : []
}

const OPTIONAL = 1
const REPEATED = 3
const MESSAGE = 11
const ENUM = 14
const SCALARS = {
  int64: 3,
  uint64: 4,
  int32: 5,
  bool: 8,
  string: 9,
  bytes: 12,
  uint32: 13,
}

function describeMessage(type) {
  return {
    name: type.name,
    field: type.fieldsArray.map((field) => describeField(field, type)),
    nestedType: type.nestedArray
      .filter((each) => each instanceof protobuf.Type)
      .map(describeMessage),
    enumType: type.nestedArray.filter((each) => each instanceof protobuf.Enum).map(describeEnum),
    oneofDecl: type.oneofsArray.map(({ name }) => ({ name })),
  }
}

function describeField(field, parent) {
  const { resolvedType, partOf } = field
  const kind = resolvedType instanceof protobuf.Enum ? ENUM : MESSAGE
  return {
    name: field.name,
    number: field.id,
    label: field.repeated ? REPEATED : OPTIONAL,
    ...(resolvedType === null
      ? { type: SCALARS[field.type] }
      : { type: kind, typeName: resolvedType.fullName }),
    ...(partOf === null ? {} : { oneofIndex: parent.oneofsArray.indexOf(partOf) }),
    jsonName: field.name.replaceAll(/_([a-z])/g, (_, letter) => letter.toUpperCase()),
  }
}

function describeEnum({ name, values }) {
  return { name, value: Object.entries(values).map(([key, number]) => ({ name: key, number })) }
}

function describeService({ name, methodsArray }) {
  return { name, method: methodsArray.map(describeMethod) }
}

function describeMethod(method) {
  return {
    name: method.name,
    inputType: method.resolvedRequestType?.fullName,
    outputType: method.resolvedResponseType?.fullName,
    ...(method.requestStream === true ? { clientStreaming: true } : {}),
    ...(method.responseStream === true ? { serverStreaming: true } : {}),
  }
}
