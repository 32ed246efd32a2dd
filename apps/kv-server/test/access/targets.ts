/** Starts a member, a library server or a transport with given settings, and calls its ports. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, request as plainRequest } from 'node:http'
import { request as secureRequest, type RequestOptions } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type EmbeddedOptions, startEmbedded } from '@coracle/embedded'
import { etcdServer, type EtcdServerOptions } from '@coracle/etcd-api'
import { kvStateMachine } from '@coracle/kv-state-machine'
import { startNode, type Transport } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { freeAddresses } from '@coracle/tooling-test-support'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport, type TlsMaterial } from '@coracle/transport-tcp'
import { expect, onTestFinished } from 'vitest'
import { stringify } from 'yaml'
import { type FlagName, parseCommandLine, toVariableName } from '../../src/member/flags/parse.ts'
import { startMember } from '../../src/tools/processes/index.ts'
import { builtProgram } from '../support/members.ts'

/** Starts a server for the current test. Resolves with a URL for each restricted port. */
export type Target = () => Promise<readonly string[]>
export type Flags = Partial<Record<FlagName, string>>
export type Caller = RequestOptions & { readonly body?: object }

/** Node reports a TLS alert or a socket error for a rejected connection, depending on timing. */
const HUNG_UP = /alert|socket hang up|socket disconnected|ECONNRESET|EPIPE/

/** Resolves with the HTTP status, or with `closed` if the server rejects the connection. */
export function call(url: string, { body, ...caller }: Caller): Promise<number | 'closed'> {
  const request = url.startsWith('https:') ? secureRequest : plainRequest
  const options = { ...caller, method: body ? 'POST' : 'GET', agent: false }
  return new Promise((resolve, reject) => {
    request(url, options, (response) => resolve(response.resume().statusCode!))
      .on('error', (error) => (HUNG_UP.test(error.message) ? resolve('closed') : reject(error)))
      .end(JSON.stringify(body))
  })
}

/**
 * A member process. Flags, variables and the configuration file must give the same settings, so one
 * process tests all three. `yaml` is appended to the file.
 */
export function member(ports: 'client' | 'peer' | 'plain', given: Flags, yaml = ''): Target {
  return async () => {
    const directory = createDirectory()
    const [client, metrics, peer] = await freeAddresses(3)
    const scheme = ports === 'client' ? 'https' : 'http'
    const [clientUrl, metricsUrl] = [`${scheme}://${client}`, `${scheme}://${metrics}`]
    const peerUrl = `${ports === 'peer' ? 'https' : 'http'}://${peer}`
    const flags = {
      'data-dir': join(directory, 'data'),
      'listen-client-urls': clientUrl,
      'advertise-client-urls': clientUrl,
      'listen-metrics-urls': metricsUrl,
      'listen-peer-urls': peerUrl,
      'initial-advertise-peer-urls': peerUrl,
      ...given,
    }
    const file = join(directory, 'config.yml')
    writeFileSync(file, stringify(flags))
    const entries = Object.entries(flags)
    const args = entries.map(([name, value]) => `--${name}=${value}`)
    const env = Object.fromEntries(entries.map(([name, value]) => [toVariableName(name), value]))
    const fromFile = parseCommandLine([`--config-file=${file}`], {})
    expect([parseCommandLine(args, {}), parseCommandLine([], env)]).toEqual([fromFile, fromFile])
    writeFileSync(file, yaml, { flag: 'a' })
    await own(startMember({ program: builtProgram('main'), flags: [`--config-file=${file}`] }))
      .ready
    return {
      client: [`${clientUrl}/version`, `${metricsUrl}/metrics`],
      peer: [`${peerUrl}/version`],
      plain: [`${clientUrl}/version`],
    }[ports]
  }
}

export function transports(tls: TlsMaterial): Target {
  const http = createServer((_request, response) => response.end())
  return () =>
    Promise.all(
      [tcpTransport, grpcTransport].map(async (create) => {
        const [address = ''] = await freeAddresses(1)
        const onHttp = (socket: unknown): void => void http.emit('connection', socket)
        await startOneNode(create({ ...toTransportOptions(address), tls, onHttp }), address)
        return `https://${address}`
      }),
    )
}

export function apiServer(options: Pick<EtcdServerOptions, 'tls' | 'checkClient'>): Target {
  return async () => {
    const [peer = '', client = '', metrics = ''] = await freeAddresses(3)
    const parts = await startOneNode(tcpTransport(toTransportOptions(peer)), peer)
    const ids = { cluster: { id: 1n }, member: { id: 1n } }
    own(
      await etcdServer({
        ...parts,
        ...ids,
        ...options,
        listen: [client],
        listenMetrics: [metrics],
      }),
    )
    return [`https://${client}/version`, `https://${metrics}/metrics`]
  }
}

export function embedded(options: Partial<EmbeddedOptions>): Target {
  return async () => {
    const listenClients = await freeAddresses(1)
    own(await startEmbedded({ ...options, location: createDirectory(), listenClients, log() {} }))
    return [`http://${listenClients[0]}/version`]
  }
}

function toTransportOptions(address: string) {
  const listen = { host: '127.0.0.1', port: Number(address.split(':')[1]) }
  return { id: '1', cluster: 'test', listen, trace() {} }
}

async function startOneNode(transport: Transport, address: string) {
  const stateMachine = kvStateMachine()
  const node = await startNode({
    id: '1',
    membership: [{ id: '1', address }],
    storage: memoryStorage(),
    transport: own(transport),
    stateMachine,
  })
  return { node: own(node), stateMachine }
}

function own<Resource extends AsyncDisposable>(resource: Resource): Resource {
  onTestFinished(async () => await resource[Symbol.asyncDispose]())
  return resource
}

function createDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  return directory
}
