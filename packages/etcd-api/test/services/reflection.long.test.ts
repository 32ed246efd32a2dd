/** Tests gRPC reflection in the way that grpcurl uses it. */
import { codecOf, FILES, MESSAGES, METHODS } from '@coracle/etcd-protocol'
import { Client, credentials } from '@grpc/grpc-js'
import protobuf from 'protobufjs'
import descriptor from 'protobufjs/ext/descriptor.js'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { messageType } from '../support/proto-files.ts'
import { type Harness, startHarness } from '../support/harness.ts'

let harness: Harness
beforeAll(async () => {
  harness = await startHarness()
})
afterAll(() => harness[Symbol.asyncDispose]())

interface Answer {
  readonly list_services_response?: { service: { name: string }[] }
  readonly file_descriptor_response?: { file_descriptor_proto: Uint8Array[] }
  readonly error_response?: { error_code: number }
}

const requests = codecOf('grpc.reflection.v1.ServerReflectionRequest')
const answers = codecOf('grpc.reflection.v1.ServerReflectionResponse')

function ask(version: string, request: object): Promise<Answer> {
  const client = new Client(harness.address, credentials.createInsecure(), {
    'grpc.use_local_subchannel_pool': 1,
  })
  const call = client.makeBidiStreamRequest(
    `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`,
    (message: object) => Buffer.from(requests.encode(message)),
    (bytes) => answers.decode(bytes),
  )
  return new Promise((resolve, reject) => {
    let answer: Answer = {}
    call.on('data', (message: Answer) => {
      answer = message
    })
    call.once('error', reject)
    call.once('end', () => {
      client.close()
      resolve(answer)
    })
    call.end(request)
  })
}

describe.each(['v1', 'v1alpha'])('grpc.reflection.%s', (version) => {
  test('lists every service', async () => {
    const answer = await ask(version, { list_services: '' })
    const names = answer.list_services_response?.service.map(({ name }) => name) ?? []
    expect(names).toContain('etcdserverpb.KV')
    expect(names).toContain('grpc.health.v1.Health')
    expect(new Set(names)).toEqual(new Set(METHODS.map(({ service }) => service)))
  })

  test('a client can call a service using only its reflected descriptors', async () => {
    const answer = await ask(version, { file_containing_symbol: 'etcdserverpb.KV' })
    const files = answer.file_descriptor_response?.file_descriptor_proto ?? []
    const root = rootOf(files)
    const service = root.lookupService('etcdserverpb.KV')
    const range = service.methods['Range']
    expect(range).toMatchObject({ requestType: '.etcdserverpb.RangeRequest' })
    const request = root.lookupType('etcdserverpb.RangeRequest').encode({ key: Buffer.from('x') })
    const bytes = await harness.client.bytes('/etcdserverpb.KV/Range', request.finish())
    const response = root.lookupType('etcdserverpb.RangeResponse').decode(bytes)
    expect(response.toJSON()).toMatchObject({ header: { raft_term: '2' } })
  })

  test('finds files by name, and returns errors for unknown ones', async () => {
    const file = await ask(version, { file_by_filename: 'mvccpb.proto' })
    expect(file.file_descriptor_response?.file_descriptor_proto).toHaveLength(1)
    const none = await ask(version, { file_containing_symbol: 'no.such.Name' })
    expect(none.error_response?.error_code).toBe(5)
    const extensions = await ask(version, { all_extension_numbers_of_type: 'x' })
    expect(extensions.error_response?.error_code).toBe(5)
    expect((await ask(version, {})).error_response?.error_code).toBe(3)
  })
})

describe('the descriptors', () => {
  const root = rootOf(FILES.map(({ base64 }) => Buffer.from(base64, 'base64')))

  test('the descriptors match the .proto files', () => {
    for (const name of Object.keys(MESSAGES)) {
      const facts = (type: protobuf.Type): unknown =>
        type.fieldsArray.map((field) => {
          const { name: field_name, id, repeated, resolvedType } = field.resolve()
          return [field_name, id, repeated, resolvedType?.name ?? field.type, field.partOf?.name]
        })
      expect(facts(root.lookupType(name))).toEqual(facts(messageType(name)))
    }
    const compare = root.lookupType('etcdserverpb.Compare')
    expect(compare.fields['range_end']?.id).toBe(64)
    expect(compare.oneofs['target_union']?.oneof).toContain('mod_revision')
    const event = root.lookupType('mvccpb.Event')
    expect(event.fields['type']?.resolve().resolvedType?.name).toBe('EventType')
  })

  test('the descriptors list the imports of each file', () => {
    for (const { base64, name } of FILES) {
      const file = descriptor.FileDescriptorProto.decode(Buffer.from(base64, 'base64'))
      expect(file['syntax']).toBe('proto3')
      for (const dependency of file['dependency'] as string[])
        expect(
          FILES.map((each) => each.name),
          name,
        ).toContain(dependency)
    }
    const rpc = FILES.find(({ name }) => name === 'etcdserverpb.proto')
    expect([...(rpc?.dependencies ?? [])].sort()).toEqual(['authpb.proto', 'mvccpb.proto'])
  })
})

function rootOf(files: readonly Uint8Array[]): protobuf.Root {
  const file = files.map((bytes) => descriptor.FileDescriptorProto.decode(bytes))
  const set = descriptor.FileDescriptorSet.create({ file })
  const bytes = descriptor.FileDescriptorSet.encode(set).finish()
  const root = protobuf.Root.fromDescriptor(bytes, { keepCase: true })
  root.resolveAll()
  return root
}
