/** The .proto files as parsed by protobufjs, to compare with the generated schema. */
import { readdirSync, readFileSync } from 'node:fs'
import protobuf from 'protobufjs'

const FOLDER = new URL('../../../etcd-protocol/proto/', import.meta.url)

const root = new protobuf.Root()
for (const file of readdirSync(FOLDER)) {
  const source = readFileSync(new URL(file, FOLDER), 'utf8')
  protobuf.parse(source, root, { keepCase: true })
  if (file === 'reflection.proto')
    protobuf.parse(source.replace('reflection.v1', '$&alpha'), root, { keepCase: true })
}
root.resolveAll()

/** The message with this full name. */
export function messageType(name: string): protobuf.Type {
  return root.lookupType(name)
}
