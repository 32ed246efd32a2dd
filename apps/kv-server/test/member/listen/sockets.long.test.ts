/** Tests members that listen on Unix sockets. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { request } from 'node:http'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { StartError } from '@coracle/tooling-processes'
import { expect, test } from 'vitest'
import { directClient, listTexts } from '../../support/direct-client.ts'
import { createCluster, type TestCluster, type TestMember } from '../../support/members.ts'

/** Sends an HTTP request over a Unix socket and returns the response. */
function fetchText(socketPath: string, path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const asked = request({ socketPath, path, agent: false }, (response) => {
      let text = ''
      response.on('data', (chunk: Buffer) => (text += chunk.toString()))
      response.on('end', () => resolve(text))
    })
    asked.on('error', reject)
    asked.end()
  })
}

interface SocketPaths {
  readonly directory: string
  readonly clients: string
  readonly flags: readonly string[]
}

function planSockets({ directory }: TestCluster): SocketPaths {
  const clients = join(directory, 'clients.sock')
  const flags = [`--listen-client-urls=unix://${clients}`]
  return { directory, clients, flags }
}

async function errorMessageOf(member: TestMember, flags: readonly string[]): Promise<string> {
  const refused = await member.restart({ flags }).then(
    () => null,
    (error: unknown) => error,
  )
  if (!(refused instanceof StartError)) throw new Error('the member started')
  return refused.message
}

test('a member serves clients, health checks and peers on Unix sockets, and removes the sockets on shutdown', async () => {
  await using cluster = await createCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  await member.kill()
  const { directory, clients, flags } = planSockets(cluster)
  const [metrics, peers] = [join(directory, 'metrics.sock'), join(directory, 'peers.sock')]
  await member.restart({
    flags: [
      ...flags,
      `--listen-client-urls=${member.flags[2]?.split('=')[1]},unix://${clients}`,
      `--listen-metrics-urls=unix://${metrics}`,
      `--listen-peer-urls=unix://${peers}`,
    ],
  })
  await using client = directClient(`unix://${clients}`)
  await client.put('by', 'socket')
  expect(await listTexts(member.client, 'by')).toEqual(new Map([['by', 'socket']]))
  expect(JSON.parse(await fetchText(metrics, '/health'))).toMatchObject({ health: 'true' })
  expect(JSON.parse(await fetchText(clients, '/health'))).toMatchObject({ health: 'true' })
  expect(JSON.parse(await fetchText(peers, '/members'))).toMatchObject({ format: 1 })
  expect(await member.stop()).toMatchObject({ code: 0 })
  expect([clients, metrics, peers].filter((path) => existsSync(path))).toEqual([])
})

test('startup replaces a stale Unix socket but never overwrites other files', async () => {
  await using cluster = await createCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  await member.kill()
  const { clients, flags } = planSockets(cluster)
  await member.restart({ flags })
  await member.kill()
  expect(existsSync(clients)).toBe(true)
  await member.restart({ flags })
  await using client = directClient(`unix://${clients}`)
  await client.put('still', 'here')

  const others = join(cluster.directory, 'others.sock')
  const other = createServer().listen(others)
  await once(other, 'listening')
  await member.kill()
  expect(await errorMessageOf(member, [`--listen-client-urls=unix://${others}`])).toBe(
    `socket ${others} is already in use by another process`,
  )
  expect(existsSync(others)).toBe(true)
  other.close()

  const file = join(cluster.directory, 'notes.txt')
  await writeFile(file, 'mine')
  expect(await errorMessageOf(member, [`--listen-metrics-urls=unix://${file}`])).toBe(
    `socket ${file} cannot be created: the path exists and is not a socket`,
  )
  expect(await readFile(file, 'utf8')).toBe('mine')
  const nowhere = join(cluster.directory, 'no', 'such.sock')
  expect(await errorMessageOf(member, [`--listen-peer-urls=unix://${nowhere}`])).toContain(nowhere)
})

test.each(['tcp', 'grpc'])(
  'members connect through Unix sockets (%s transport)',
  async (transport) => {
    await using cluster = await createCluster({ flags: [`--peer-transport=${transport}`] })
    await Promise.all(cluster.members.map((member) => member.kill()))
    const urlOf = ({ plan }: TestMember): string =>
      `unix://${join(cluster.directory, `${plan.name}.sock`)}`
    const everybody = cluster.members.map((each) => `${each.plan.name}=${urlOf(each)}`).join(',')
    await Promise.all(
      cluster.members.map((member) =>
        member.restart({
          flags: [
            `--data-dir=${member.plan.dataDir}-by-sockets`,
            `--listen-peer-urls=${urlOf(member)}`,
            `--initial-advertise-peer-urls=${urlOf(member)}`,
            `--initial-cluster=${everybody}`,
          ],
        }),
      ),
    )
    for (const { client, plan } of cluster.members) await client.put(plan.name, 'x')
    for (const { client } of cluster.members)
      expect((await listTexts(client, 'infra')).size).toBe(3)
  },
)
