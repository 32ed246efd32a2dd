import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { setImmediate } from 'node:timers/promises'
import { freePorts } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { newLinks } from '../src/links.ts'

test('a one-way partition blocks traffic in one direction until the partition heals', async () => {
  await using links = newLinks()
  const received: string[] = []
  const server = createServer((socket) => {
    socket.on('data', (chunk) => {
      received.push(chunk.toString())
      socket.write(`received ${chunk.toString()}`)
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const [port = 0] = await freePorts(1)
  await links.forward('b', port, (server.address() as AddressInfo).port)
  links.identify('a', 'id-of-a')
  const socket = connect(port, '127.0.0.1')
  expect(await answerTo(socket, 'id-of-a calls')).toBe('received id-of-a calls')

  const healBack = links.cut('b', 'a')
  const answer = answerTo(socket, 'one')
  while (received.length < 2) await setImmediate()
  const healThere = links.cut('a', 'b')
  healBack()
  expect(await answer).toBe('received one')

  const next = answerTo(socket, 'two')
  // Connections from other members are unaffected.
  const other = connect(port, '127.0.0.1')
  expect(await answerTo(other, 'from another member')).toBe('received from another member')
  expect(received).not.toContain('two')
  healThere()
  expect(await next).toBe('received two')
  for (const each of [socket, other]) each.destroy()
  server.close()
})

test('a partition blocks a registered connection whose handshake contains no ID', async () => {
  await using links = newLinks()
  const received: string[] = []
  const server = createServer((socket) => {
    socket.on('data', (chunk) => received.push(chunk.toString())).pipe(socket)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const [port = 0] = await freePorts(1)
  await links.forward('b', port, (server.address() as AddressInfo).port)
  const socket = connect(port, '127.0.0.1')
  await once(socket, 'connect')
  links.identifyConnection('a', socket.localPort!, port)

  const heal = links.cut('a', 'b')
  const answer = answerTo(socket, 'blocked')
  const other = connect(port, '127.0.0.1')
  await answerTo(other, 'from another member')
  expect(received).toEqual(['from another member'])
  heal()
  expect(await answer).toBe('blocked')
  for (const each of [socket, other]) each.destroy()
  server.close()
})

async function answerTo(socket: Socket, text: string): Promise<string> {
  socket.write(text)
  const [chunk] = (await once(socket, 'data')) as [Buffer]
  return chunk.toString()
}
