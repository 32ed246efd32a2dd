/**
 * Checks that all released commands, flags, environment variables, routes, gRPC methods and metrics
 * still exist.
 */
import { METHODS } from '@coracle/etcd-protocol'
import { ReleasedNames } from '@coracle/tooling-test-support'
import { Client, credentials, status } from '@grpc/grpc-js'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { COMMANDS } from '../src/commands.ts'
import { FLAGS, parseCommandLine, toVariableName } from '../src/member/flags/parse.ts'
import { startCluster, type TestCluster, type TestMember } from './support/members.ts'

const names = new ReleasedNames(new URL('released/names.txt', import.meta.url))

function released(kind: string): readonly string[] {
  return names
    .list()
    .filter((line) => line.startsWith(`${kind} `))
    .map((line) => line.split(' ')[1] ?? '')
}

let cluster: TestCluster
let member: TestMember
beforeAll(async () => {
  // Enable the audit log to register its metrics.
  cluster = await startCluster({ size: 1, options: () => ({ flags: ['--audit-log-path=stdout'] }) })
  member = cluster.members[0] as TestMember
  names.maybeRecord(await listPresent())
})
afterAll(() => cluster[Symbol.asyncDispose]())

async function metrics(): Promise<string[]> {
  await member.client.put('a', 'b')
  const text = await (await fetch(`http://${member.address}/metrics`)).text()
  return text.match(/(?<=^# TYPE )\S+/gm) ?? []
}

async function listPresent(): Promise<string[]> {
  return [
    ...[...COMMANDS.keys()].map((name) => `command ${name}`),
    ...Object.keys(FLAGS).map((name) => `flag --${name}`),
    ...METHODS.map(({ service, method }) => `grpc /${service}/${method}`),
    // Exclude metrics that depend on the platform or Node.js version.
    ...(await metrics())
      .filter((name) => /^(coracle|etcd|grpc)_/.test(name))
      .map((name) => `metric ${name}`),
  ]
}

/**
 * Lists the names from previous releases that are no longer recognised, according to `isUnknown`.
 */
async function unknown(
  kind: string,
  isUnknown: (name: string) => Promise<boolean>,
): Promise<readonly string[]> {
  const all = released(kind)
  expect(all).not.toEqual([])
  const answers = await Promise.all(all.map(isUnknown))
  return all.filter((_, i) => answers[i])
}

test('all released flags and environment variables are still accepted', async () => {
  const messageOf = (flag: string): string => {
    try {
      const line = parseCommandLine([flag], { [toVariableName(flag.slice('--'.length))]: '' })
      return line.type === 'run' ? line.warnings.join() : ''
    } catch (error) {
      return String(error)
    }
  }
  const isUnknown = (flag: string): boolean => /unknown|unrecognized/.test(messageOf(flag))
  expect(isUnknown('--no-such-flag')).toBe(true)
  expect(await unknown('flag', (flag) => Promise.resolve(isUnknown(flag)))).toEqual([])
})

test('all released HTTP routes still exist', async () => {
  const { clientPort, peerPort } = member.plan
  const missing = (port: number) => async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`)
    await response.body?.cancel()
    return response.status === 404
  }
  expect(await missing(clientPort)('/v3/no/such')).toBe(true)
  expect(await unknown('clients', missing(clientPort))).toEqual([])
  expect(await unknown('peers', missing(peerPort))).toEqual([])
  // Probe the POST routes with GET to avoid side effects. Only a missing route returns 404.
  expect(await unknown('json', missing(clientPort))).toEqual([])
})

test('all released gRPC methods still exist', async () => {
  const client = new Client(member.address, credentials.createInsecure())
  const same = (bytes: Buffer): Buffer => bytes
  const isMissing = (path: string): Promise<boolean> =>
    new Promise((resolve) => {
      // Send an invalid message, so that the call has no side effects.
      const stream = client.makeBidiStreamRequest(path, same, same).on('data', () => {})
      stream.on('error', () => {})
      stream.on('status', ({ code }) => resolve(code === status.UNIMPLEMENTED))
      stream.end(Buffer.from([0xff]))
    })
  try {
    expect(await isMissing('/etcdserverpb.KV/NoSuch')).toBe(true)
    expect(await unknown('grpc', isMissing)).toEqual([])
  } finally {
    client.close()
  }
})

test('all released metrics still exist', async () => {
  const present = await metrics()
  expect(await unknown('metric', async (name) => !present.includes(name))).toEqual([])
})

test('all released commands still exist', async () => {
  expect(await unknown('command', async (name) => !COMMANDS.has(name))).toEqual([])
})
