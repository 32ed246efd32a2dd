import { expect, test } from 'vitest'
import { decodePackets, Kind } from '../../src/shared-transport/packets.ts'
import type { GroupHostOptions } from '../../src/group-host/index.ts'
import { type Message, wrapStorage } from '../../src/index.ts'
import { pass, until, virtualTime } from '../shared-transport/network.ts'
import { Hosts, type Room, startRoom } from './hosts.ts'

const ABC = ['a', 'b', 'c']
const NAMES = Array.from({ length: 12 }, (_, at) => `${at}`)
const OPTIONS = { maxPacedGroups: 1 }
/** Each of three pacers admits one background task and one urgent task. */
const MAX_AWAKE = 6

const failToStart = (): Promise<Room> => Promise.reject(new Error('a bad release'))
const kindsIn = (message: Message): number[] =>
  decodePackets('groups' in message ? message.groups : new Uint8Array()).map(({ kind }) => kind)

/** Starts more groups than the pacers admit, and waits until they have their preferred leaders. */
async function startCrowd(options: Partial<GroupHostOptions<Room>> = {}) {
  const hosts = await Hosts.start('abc', { ...OPTIONS, ...options })
  for (const name of NAMES) await hosts.at('a').create(name, ABC)
  await pass(15_000)
  const status = (id: string) => hosts.at(id).status()
  const awake = (id: string): number => {
    const { groups, starting, paused, failed } = status(id)
    return groups - starting - paused - failed.length
  }
  /** Waits, and returns the highest number of groups that were awake on any of the processes. */
  async function watch(ids: string, ms: number): Promise<number> {
    let peak = 0
    for (let left = ms; left > 0; left -= 50)
      await pass(50).then(() => (peak = Math.max(peak, ...Array.from(ids, awake))))
    return peak
  }
  return { hosts, status, watch, leading: () => ABC.map((id) => status(id).leading) }
}

test.each<[string, (hosts: Hosts) => unknown, (hosts: Hosts) => unknown]>([
  ['a clean stop', (hosts) => hosts.stop('c'), (hosts) => hosts.start('c', OPTIONS)],
  ['a partition', ({ network }) => network.partition('c'), ({ network }) => network.heal()],
  [
    'a process that cannot send',
    ({ network }) => (network.loses = ({ from }) => from === 'c'),
    ({ network }) => network.heal(),
  ],
  [
    'a process whose replicas fail to start',
    (hosts) => hosts.stop('c').then(() => hosts.start('c', { start: failToStart })),
    (hosts) => hosts.stop('c').then(() => hosts.start('c', OPTIONS)),
  ],
])('groups wake a few at a time, and pause again, during and after %s', async (_, fail, repair) => {
  const { hosts, status, watch, leading } = await startCrowd()
  const before = leading()
  await fail(hosts)
  expect(await watch('ab', 15_000)).toBeLessThanOrEqual(MAX_AWAKE)
  expect(await watch('ab', 3_000)).toBe(0)
  expect(status('a').leading + status('b').leading).toBe(NAMES.length)
  expect(status('a').degraded + status('b').degraded).toBeGreaterThanOrEqual(NAMES.length)
  await repair(hosts)
  expect(await watch('abc', 25_000)).toBeLessThanOrEqual(MAX_AWAKE)
  expect(await watch('abc', 1_000)).toBe(0)
  expect(leading()).toEqual(before)
  expect(ABC.map((id) => status(id).degraded)).toEqual([0, 0, 0])
})

test.each<[string, (message: Message) => boolean]>([
  ['is partitioned', ({ from, to }) => from === 'c' || to === 'c'],
  ['cannot send', ({ from }) => from === 'c'],
])('the groups of a process that %s pause without a leader', async (_, loses) => {
  const { hosts, status, watch } = await startCrowd()
  hosts.network.loses = loses
  expect(await watch('c', 25_000)).toBeLessThanOrEqual(MAX_AWAKE)
  expect(status('c')).toMatchObject({ paused: NAMES.length, leaderless: NAMES })
})

test('a replica that cannot reach its leader pauses, although a majority is reachable', async () => {
  const { hosts, watch } = await startCrowd({ maxPacedGroups: undefined })
  hosts.network.loses = ({ from, to }) => from !== 'b' && to !== 'b'
  await pass(18_000)
  expect(await watch('abc', 2_000)).toBe(0)
})

test('a request does not wait for the pacers', async () => {
  const { hosts } = await startCrowd()
  await hosts.stop('c')
  await hosts.start('c', OPTIONS)
  await hosts.stop('b')
  const startMs = virtualTime().now()
  await Promise.all(NAMES.map((name) => hosts.write('a', name, 'value')))
  expect(virtualTime().now() - startMs).toBeLessThan(200)
})

test('a group pauses while the disk of a follower hangs, and updates it afterwards', async () => {
  let gate = Promise.resolve()
  const hosts = new Hosts(ABC)
  for (const id of ABC)
    await hosts.start(id, {
      start: ({ storage, ...options }, name) => {
        const append: typeof storage.append = (batch) => gate.then(() => storage.append(batch))
        const own = id === 'c' ? { storage: wrapStorage(storage, { append }) } : { storage }
        return startRoom(
          { ...options, ...own, maxInflightMessages: 1, leaderPriority: id === 'a' ? 2 : 1 },
          name,
        )
      },
    })
  await hosts.at('a').create('room', ABC)
  await hosts.write('a', 'room', 'first')
  let release = (): void => {}
  gate = new Promise((resolve) => (release = resolve))
  for (const value of ['second', 'third']) await hosts.write('a', 'room', value)
  await until(() => ABC.every((id) => hosts.at(id).status().paused === 1))
  await pass(10_000)
  expect(hosts.at('a').status()).toMatchObject({ paused: 1, degraded: 1 })
  release()
  await until(() => hosts.at('a').status().degraded === 0)
  expect((await hosts.at('c').get('room'))?.machine.state).toEqual(['first', 'second', 'third'])
})

test('a poll wakes a replica that has missed the return of its members', async () => {
  const hosts = await Hosts.startWithRoom('abc', ABC, 8_000)
  await hosts.stop('abc')
  await hosts.start('b', { start: failToStart })
  await hosts.start('a')
  await until(() => hosts.at('a').status().paused === 1)
  // Without its messages, `a` does not notice that the replica of `b` runs.
  const isHostTraffic = (kind: number) => [Kind.mark, Kind.echo, Kind.trailer].includes(kind as 4)
  hosts.network.loses = (message) => !kindsIn(message).every(isHostTraffic)
  await hosts.stop('b')
  await hosts.start('b')
  await pass(8_000)
  hosts.network.heal()
  await until(() => hosts.at('a').status().leading + hosts.at('b').status().leading === 1)
})

test('repeated restarts do not keep groups awake while they wait for their preferred leader', async () => {
  const { hosts, watch, leading } = await startCrowd({ maxPacedGroups: undefined })
  const before = leading()
  for (const probationMs of [5_000, 10_000, 20_000]) {
    await hosts.stop('c')
    await pass(2_000)
    await hosts.start('c')
    await pass(2_000)
    expect(await watch('abc', 2_000)).toBe(0)
    await pass(2 * probationMs)
    expect(leading()).toEqual(before)
  }
})

test('paused groups close and fail over although closing another group hangs', async () => {
  let release = (): void => {}
  const gate = new Promise<void>((resolve) => (release = resolve))
  const closed: string[] = []
  const { hosts, status } = await startCrowd({
    maxPacedGroups: undefined,
    async start(options, name) {
      const room = await startRoom(options, name)
      const close = async (): Promise<void> => {
        if (name === '0') await gate
        await room.node.close()
        closed.push(name)
      }
      return { ...room, close }
    },
  })
  await hosts.write('c', '0', 'value')
  const closing = hosts.stop('c')
  await pass(3_000)
  const [seen, { peers }] = [closed.length, status('a')]
  const leading = status('a').leading + status('b').leading
  release()
  await closing
  expect(seen).toBe(NAMES.length - 1)
  expect(peers.at(-1)).toEqual({ id: 'c', state: 'unresponsive' })
  expect(leading).toBeGreaterThanOrEqual(NAMES.length - 1)
})

test('the status shows the state of each peer, and the groups that lack a member', async () => {
  const hosts = new Hosts(ABC)
  const { status } = await hosts.start('a')
  const states = () => status().peers.map(({ id, state }) => `${id} ${state}`)
  expect(states()).toEqual(['b connecting', 'c connecting'])
  for (const id of 'bc') await hosts.start(id)
  await hosts.at('a').create('all', ABC)
  await hosts.at('a').create('pair', ['a', 'b'])
  await pass(10_000)
  expect([states(), status().degraded]).toEqual([['b up', 'c up'], 0])
  hosts.network.partition('c')
  await pass(2_000)
  expect([states(), status().degraded]).toEqual([['b up', 'c unresponsive'], 1])
  await hosts.stop('b')
  await pass(10)
  expect([states(), status().degraded]).toEqual([['b down', 'c unresponsive'], 2])
})
