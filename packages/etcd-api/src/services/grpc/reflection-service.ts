/** grpc.reflection: provides the schema to tools such as grpcurl. */
import { FILES, type FileSchema, type Init, METHODS } from '@coracle/etcd-protocol'
import type { ServerReflectionRequest, ServerReflectionResponse } from '@coracle/etcd-protocol/wire'
import { Code } from '@coracle/grpc-server'
import { respondInOrder } from '../call/respond-in-order.ts'
import type { DuplexCall } from '../call/call.ts'
import { duplex, type Method } from '../context/method.ts'

type Call = DuplexCall<ServerReflectionRequest, Init<ServerReflectionResponse>>

export function reflectionService(): Record<string, Method> {
  return {
    ServerReflectionInfo: duplex((call: Call) => {
      respondInOrder(call, async (request) => ({
        valid_host: request.host,
        original_request: request,
        ...responseTo(request),
      }))
    }),
  }
}

type Response = Init<ServerReflectionResponse>

function responseTo(request: ServerReflectionRequest): Response {
  switch (request.message_request) {
    case 'list_services':
      return { list_services_response: { service: serviceNames().map((name) => ({ name })) } }
    case 'file_by_filename':
      return filesFrom(({ name }) => name === request.file_by_filename)
    case 'file_containing_symbol':
      return filesFrom(({ symbols }) =>
        symbols.some((symbol) => symbol === request.file_containing_symbol),
      )
    case 'all_extension_numbers_of_type':
    case 'file_containing_extension':
      return errorResponse(Code.NOT_FOUND, 'the schema has no extensions')
    case undefined:
  }
  return errorResponse(Code.INVALID_ARGUMENT, 'message_request is missing')
}

function serviceNames(): readonly string[] {
  return [...new Set(METHODS.map(({ service }) => service))]
}

/** Returns matching files and their transitive dependencies, to save round trips. */
function filesFrom(matches: (file: FileSchema) => boolean): Response {
  const files = new Set(FILES.filter(matches))
  if (files.size === 0) return errorResponse(Code.NOT_FOUND, 'unknown file or symbol')
  // Set iteration also visits elements added during the loop.
  for (const { dependencies } of files)
    for (const file of FILES) if (dependencies.includes(file.name)) files.add(file)
  return {
    file_descriptor_response: {
      file_descriptor_proto: [...files].map(({ base64 }) => Buffer.from(base64, 'base64')),
    },
  }
}

function errorResponse(code: number, message: string): Response {
  return { error_response: { error_code: code, error_message: message } }
}
