import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { HOST, TRANSPORTS } from '@coracle/demo-kit'
import { sharedLevelStorage } from '@coracle/storage-level'
import { eventually, freePorts, REAL_TICKS } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import { Groups } from '../src/groups.ts'
import { startRoom } from '../src/room.ts'
import { serveRooms } from '../src/server.ts'

const MAX_ROOMS = 2

/** Runs `size` members in this process. They are numbered from 0. */
async function startCluster(size: number) {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-rooms-'))
  const raftPorts = await freePorts(size)
  const httpPorts = await freePorts(size)
  const peers = raftPorts.map((port, i) => ({ id: `n${i}`, address: `${HOST}:${port}` }))
  const running = new Map<number, readonly AsyncDisposable[]>()

  async function start(i: number): Promise<void> {
    const disk = sharedLevelStorage({ location: join(directory, `${i}`), fsync: false })
    const listen = { host: HOST, port: raftPorts[i]! }
    const rooms = new Groups({
      peers,
      disk,
      transport: TRANSPORTS.tcp({ id: `n${i}`, cluster: 'test', listen }),
      startGroup: (parts) => startRoom({ ...parts, ...REAL_TICKS }),
    })
    await rooms.start()
    running.set(i, [await serveRooms(httpPorts[i]!, rooms, MAX_ROOMS), rooms, disk])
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

  const post = (i: number, path: string, text: string) =>
    eventually(async () => expect((await send(i, `POST ${path}`, text)).status).toBe(200))

  onTestFinished(async () => {
    await Promise.all([...running.keys()].map(stop))
    await rm(directory, { recursive: true })
  })
  await Promise.all(peers.map((_, i) => start(i)))
  return { start, stop, send, expectBody, post }
}

test('a process starts a room that was created while it was down, and restores its quorum', async () => {
  const { start, stop, post, expectBody } = await startCluster(3)
  const name = 'café / ☕?'
  const path = `/rooms/${encodeURIComponent(name)}`
  await stop(2)
  await post(0, path, 'héllo')
  for (const i of [0, 1]) await stop(i)
  await start(1)
  await start(2)
  await expectBody(2, 'GET /rooms', [name])
  await expectBody(2, `GET ${path}`, {
    messages: expect.arrayContaining([{ number: 1, text: 'héllo' }]),
  })
})

test('a deletion affects one process, and is permanent', async () => {
  const { start, stop, send, post, expectBody } = await startCluster(3)
  await post(0, '/rooms/a', 'one')
  const deletions = await Promise.all([send(0, 'DELETE /rooms/a'), send(0, 'DELETE /rooms/a')])
  expect(deletions).toMatchObject([{ status: 200 }, { status: 200 }])
  expect((await send(0, 'GET /rooms/a')).status).toBe(410)
  await stop(0)
  await start(0)
  await expectBody(2, 'GET /rooms', ['a'])
  await post(1, '/rooms/a', 'two')
  expect((await send(0, 'POST /rooms/a', 'three')).status).toBe(410)
  expect((await send(0, 'GET /rooms')).body).toEqual([])
})

test('a room keeps its latest 100 messages across a restart', async () => {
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
