import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { HOST, TRANSPORTS } from '@coracle/demo-kit'
import { sharedLevelStorage } from '@coracle/storage-level'
import { eventually, freePorts, REAL_TICKS } from '@coracle/tooling-test-support'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { LONG, scaled } from '@coracle/tooling-vitest/long'
import { expect, onTestFinished, test } from 'vitest'
import { forwarder } from '../src/forward.ts'
import { CATALOG, Rooms } from '../src/rooms.ts'
import { serveRooms } from '../src/server.ts'

const MAX_ROOMS = 2

/** Runs `size` members in this process. They are numbered from 0, and one more can be started. */
async function startCluster(size: number, { hasCatalog = true } = {}) {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-rooms-'))
  const raftPorts = await freePorts(size + 1)
  const httpPorts = await freePorts(size + 1)
  const peers = raftPorts.map((port, i) => ({ id: `n${i}`, address: `${HOST}:${port}` }))
  const running = new Map<number, readonly AsyncDisposable[]>()

  const hosts = new Map<number, Rooms['host']>()
  const forward = forwarder((id) => httpPorts[Number(id.slice(1))]!)

  async function start(i: number): Promise<void> {
    const disk = sharedLevelStorage({ location: join(directory, `${i}`), fsync: false })
    const listen = { host: HOST, port: raftPorts[i]! }
    const rooms = await Rooms.start({
      self: peers[i]!,
      initial: peers.slice(0, size),
      isFirstStart: hasCatalog && !hosts.has(i),
      maxRooms: MAX_ROOMS,
      disk,
      transport: TRANSPORTS.tcp({ id: `n${i}`, cluster: 'test', listen }),
      nodeOptions: REAL_TICKS,
    })
    hosts.set(i, rooms.host)
    running.set(i, [await serveRooms(httpPorts[i]!, rooms, forward), rooms, disk])
  }

  async function stop(i: number): Promise<void> {
    for (const resource of running.get(i) ?? []) await resource[Symbol.asyncDispose]()
    running.delete(i)
  }

  async function send(i: number, line: string, body: string | Uint8Array | null = null) {
    const [method = '', path] = line.split(' ')
    const headers = { connection: 'close' }
    const response = await fetch(`http://${HOST}:${httpPorts[i]}${path}`, { method, body, headers })
    return { status: response.status, body: await response.json() }
  }

  const expectBody = (i: number, line: string, expected: object) =>
    eventually(async () => expect((await send(i, line)).body).toMatchObject(expected))

  const expectStatus = (status: number, i: number, line: string, body?: string) =>
    eventually(async () => expect(await send(i, line, body)).toMatchObject({ status }))

  const post = (i: number, path: string, text: string) => expectStatus(200, i, `POST ${path}`, text)

  onTestFinished(async () => {
    await Promise.all([...running.keys()].map(stop))
    await rm(directory, { recursive: true })
  })
  await Promise.all(peers.slice(0, size).map((_, i) => start(i)))
  return { peers, hosts, start, stop, send, expectBody, expectStatus, post }
}

test(
  'a process starts a room that was created while it was down, and restores its quorum',
  LONG,
  async () => {
    const { start, stop, post, expectBody } = await startCluster(3)
    const name = 'café / ☕?'
    const path = `/rooms/${encodeURIComponent(name)}`
    // A first write on each process ensures that all have been connected.
    for (const i of [0, 1, 2]) await post(i, '/rooms/first', 'hello')
    await stop(2)
    await post(0, path, 'héllo')
    for (const i of [0, 1]) await stop(i)
    await start(1)
    await start(2)
    await expectBody(2, 'GET /rooms', ['first', name])
    await expectBody(2, `GET ${path}`, {
      messages: expect.arrayContaining([{ number: 1, text: 'héllo' }]),
    })
  },
)

test('a deletion affects all processes, and is permanent', LONG, async () => {
  const { start, stop, post, expectBody, expectStatus } = await startCluster(3)
  await post(0, '/rooms/a', 'one')
  await stop(2)
  await Promise.all([0, 0, 1].map((i) => expectStatus(200, i, 'DELETE /rooms/a')))
  await start(2)
  for (const i of [0, 1, 2]) {
    await expectBody(i, 'GET /rooms', [])
    await expectStatus(410, i, 'POST /rooms/a', 'two')
  }
})

test.each(scaled([true], [true, false]))(
  'a drained process forwards requests, and can be refilled (initial catalog: %s)',
  LONG,
  async (hasCatalog) => {
    const cluster = await startCluster(1, { hasCatalog })
    const { peers, start, stop, send, post, expectBody, expectStatus } = cluster
    await post(0, '/rooms/a', 'one')
    await expectStatus(409, 0, 'DELETE /processes/n0')
    await start(1)
    expect((await send(1, 'GET /rooms/a')).status).toBe(503)
    await expectStatus(200, 0, 'PUT /processes/n1', peers[1]!.address)
    await expectStatus(409, 0, 'PUT /processes/n1', peers[0]!.address)
    await expectStatus(200, 0, 'DELETE /processes/n0')
    await expectBody(0, 'GET /rooms', [])

    // After a restart, only the catalog has the address of the new process.
    await stop(0)
    await start(0)
    await post(0, '/rooms/a', 'two')
    await expectStatus(200, 1, 'PUT /processes/n0', peers[0]!.address)
    await expectStatus(200, 1, 'DELETE /processes/n1')
    await expectBody(0, 'GET /rooms', ['a'])
    await expectBody(1, 'GET /rooms/a', {
      leader: 'n0',
      messages: expect.arrayContaining([
        { number: 1, text: 'one' },
        expect.objectContaining({ text: 'two' }),
      ]),
    })
  },
)

test('the catalog stops at an unknown command', async () => {
  using warnings = captureWarnings(/this replica has failed/)
  const { hosts, post } = await startCluster(1)
  await post(0, '/rooms/a', 'one')
  const { node } = (await hosts.get(0)!.get(CATALOG))!
  const proposing = node.propose(Buffer.from('{"type":"rename-room"}'))
  await expect(proposing).rejects.toMatchObject({ code: 'STOPPED' })
  expect(await node.stopped).toMatchObject({ name: 'UnknownCommandError' })
  await expect.poll(() => warnings.messages).toEqual([expect.stringContaining('rename-room')])
})

test('a room keeps its latest 100 messages across a restart', LONG, async () => {
  const { start, stop, send, post } = await startCluster(1)
  await Promise.all(Array.from({ length: 120 }, () => post(0, '/rooms/a', 'text')))
  await stop(0)
  await start(0)
  const messages = Array.from({ length: 100 }, (_, i) => ({ number: 21 + i, text: 'text' }))
  expect((await send(0, 'GET /rooms/a')).body).toEqual({ leader: 'n0', messages })
})

test('bad input is rejected, and the number of rooms is limited', async () => {
  const { send } = await startCluster(1)
  const statusOf = async (line: string, body?: string | Uint8Array) =>
    (await send(0, line, body)).status
  expect(await statusOf(`POST /rooms/${'x'.repeat(256)}`, 'text')).toBe(400)
  expect(await statusOf(`DELETE /rooms/${'x'.repeat(256)}`)).toBe(400)
  expect(await statusOf('GET /rooms/%ff')).toBe(400)
  expect(await statusOf(`DELETE /rooms/${encodeURIComponent(CATALOG)}`)).toBe(400)
  expect(await statusOf('PUT /processes/n1~1', '127.0.0.1:1')).toBe(400)
  expect(await statusOf('PUT /processes/n1', 'no address')).toBe(400)
  expect(await statusOf('DELETE /processes/n1')).toBe(404)
  expect(await statusOf('POST /rooms/', 'text')).toBe(404)
  expect(await statusOf('POST /rooms/a', '')).toBe(400)
  expect(await statusOf('POST /rooms/a', Uint8Array.of(0xff))).toBe(400)
  expect(await statusOf('POST /rooms/a', 'x'.repeat(1_025))).toBe(413)
  expect((await send(0, 'GET /rooms')).body).toEqual([])

  expect(await statusOf(`POST /rooms/${'x'.repeat(255)}`, 'x'.repeat(1_024))).toBe(200)
  expect(await statusOf('GET /rooms/b')).toBe(200)
  expect(await statusOf('GET /rooms/c')).toBe(409)
  expect(await statusOf('DELETE /rooms/b')).toBe(200)
  expect(await statusOf('GET /rooms/c')).toBe(200)
})
