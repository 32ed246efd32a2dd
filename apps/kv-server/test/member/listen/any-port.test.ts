/** Tests automatic port selection for URLs with port 0. */
import { expect, test } from 'vitest'
import { resolveConfig } from '../../../src/member/config/config.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { withPorts } from '../../../src/member/listen/any-port.ts'

async function configOf(...flags: readonly string[]): Promise<ReturnType<typeof resolveConfig>> {
  const line = parseCommandLine(flags, {})
  if (line.type !== 'run') throw new Error(line.type)
  return resolveConfig(await withPorts(line.settings))
}

test('resolves port 0 in listen and advertise URLs for clients and peers', async () => {
  const { listenClients, advertiseClientUrls, listenPeers, member } = await configOf(
    '--name=a',
    '--listen-client-urls=http://127.0.0.1:0',
    '--advertise-client-urls=http://a.example:0',
    '--listen-peer-urls=http://127.0.0.1:0',
    '--initial-advertise-peer-urls=http://127.0.0.1:0',
    '--initial-cluster=a=http://127.0.0.1:0,b=http://127.0.0.1:1',
  )
  const portOf = ([endpoint]: typeof listenPeers): number =>
    endpoint !== undefined && 'port' in endpoint ? endpoint.port : 0
  expect(portOf(listenClients)).toBeGreaterThan(0)
  expect(portOf(listenPeers)).toBeGreaterThan(0)
  expect(portOf(listenPeers)).not.toBe(portOf(listenClients))
  expect(advertiseClientUrls).toEqual([`http://a.example:${portOf(listenClients)}`])
  expect(member.peerUrls).toEqual([`http://127.0.0.1:${portOf(listenPeers)}`])
})

test('assigns the same port to the http and https URLs of a host', async () => {
  const both = 'http://127.0.0.1:0,https://127.0.0.1:0,http://localhost:0'
  const { listenClients } = await configOf(`--listen-client-urls=${both}`, '--auto-tls')
  const ports = listenClients.map((endpoint) => ('port' in endpoint ? endpoint.port : 0))
  expect(ports[1]).toBe(ports[0])
  expect(ports[2]).not.toBe(ports[0])
})

test('rejects port 0 in the URL of another member', async () => {
  const cluster = '--initial-cluster=default=http://localhost:2380,b=http://127.0.0.1:0'
  await expect(configOf(cluster)).rejects.toThrow('--initial-cluster needs URLs of the form')
})
