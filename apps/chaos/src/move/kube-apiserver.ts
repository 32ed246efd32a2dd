/** A real kube-apiserver on loopback, which stores config maps and events. */
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { Child } from '@coracle/tooling-processes'
import { freePorts } from '@coracle/tooling-test-support'
import { until } from '../until.ts'
import type { Application } from './load.ts'

const HOST = '127.0.0.1'
const NAMESPACE = '/api/v1/namespaces/default'

export async function kubeApiserver(
  endpoints: readonly string[],
  { program, directory }: { readonly program: string; readonly directory: string },
): Promise<Application> {
  const [port = 0] = await freePorts(1)
  const token = randomUUID()
  const server = new Child([
    program,
    `--etcd-servers=${endpoints.join(',')}`,
    `--secure-port=${port}`,
    `--bind-address=${HOST}`,
    `--advertise-address=${HOST}`,
    // The endpoint reconciler rejects loopback addresses.
    '--endpoint-reconciler-type=none',
    '--service-cluster-ip-range=10.0.0.0/24',
    '--event-ttl=15s',
    ...(await credentialFlags(directory, token)),
  ])
  const agent = new Agent({ keepAlive: true, maxSockets: 32 })
  /** Resolves with the resource version, or with 0 if there is no such object. */
  const call = async (method: string, path: string, body?: object): Promise<number> => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ host: HOST, port, agent, method, path: NAMESPACE + path, headers }, resolve)
        .on('error', reject)
        .end(JSON.stringify(body))
    })
    const answer = await text(response)
    const { statusCode = 0 } = response
    if (statusCode === 404 && method !== 'POST') return 0
    if (statusCode >= 300) throw new Error(`${method} ${path}: ${answer}`)
    return Number(/"resourceVersion":\s*"(\d+)"/.exec(answer)?.[1])
  }
  const serves = async (): Promise<boolean> => {
    agent.options.ca = await readFile(join(directory, 'apiserver.crt'))
    return (await call('GET', '')) > 0
  }
  try {
    await server.started(until('kube-apiserver serves', serves))
  } catch (error) {
    await server[Symbol.asyncDispose]()
    throw error
  }
  return {
    async write(name, value) {
      const object = { metadata: { name }, data: { value } }
      return (
        (await call('PUT', `/configmaps/${name}`, object)) || call('POST', '/configmaps', object)
      )
    },
    writeEvent: (name) =>
      call('POST', '/events', {
        metadata: { generateName: name },
        involvedObject: { namespace: 'default' },
      }),
    revisionOf: (name) => call('GET', `/configmaps/${name}`),
    async [Symbol.asyncDispose]() {
      agent.destroy()
      await server[Symbol.asyncDispose]()
    },
  }
}

async function credentialFlags(directory: string, token: string): Promise<readonly string[]> {
  const [tokens, key] = [join(directory, 'tokens.csv'), join(directory, 'accounts.key')]
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  await writeFile(key, privateKey.export({ type: 'sec1', format: 'pem' }))
  await writeFile(tokens, `${token},chaos,chaos,system:masters\n`)
  return [
    `--cert-dir=${directory}`,
    `--token-auth-file=${tokens}`,
    `--service-account-issuer=https://${HOST}`,
    `--service-account-key-file=${key}`,
    `--service-account-signing-key-file=${key}`,
  ]
}
