/** Tests how a host starts, restarts and closes a replica. */
import { describe, expect, test } from 'vitest'
import type { GroupOptions } from '../../src/group-host/index.ts'
import { nodeWarnings } from '../../src/node/warnings/node-warnings.ts'
import { pass, until, virtualTime } from '../shared-transport/network.ts'
import { text } from '../support/messages.ts'
import { startRoom } from './hosts.ts'
import type { Options } from './scripted-peer.ts'
import { fail, FAILURE, startAlone } from './single-host.ts'

describe('a replica', () => {
  test.each<[string, Options['start']]>([
    ['an object that has a node', async () => ({}) as never],
    ['start must pass its options', async () => ({ node: { close: async () => {} } }) as never],
  ])('fails with the advice "%s"', async (advice, start) => {
    const host = await (await startAlone()).restart({ start: start! })
    await expect(host.get('room')).rejects.toMatchObject({
      code: 'UNAVAILABLE',
      message: expect.stringMatching(/^group "room": (?!group)/),
      cause: { name: 'TypeError', message: expect.stringContaining(advice) },
    })
    expect(host.status()).toMatchObject({ groups: 1, starting: 0, leading: 0, paused: 0 })
  })

  test('names its group once in each warning, and warns of a failure while it closes', async () => {
    let given!: GroupOptions
    const { hosts, host } = await startAlone({
      async start(options, name) {
        const room = await startRoom((given = options), name)
        return { ...room, close: () => room.node.close().then(fail) }
      },
    })
    given.onWarning!('slow')
    const onWarning = (message: string) => given.onWarning!(message)
    nodeWarnings({ ...given, onWarning }).warn('slow', 'SLOW_WRITES')
    await host.close()
    expect(hosts.warnings).toEqual([
      'group "room": slow',
      'group "room": slow',
      'group "room": it failed while it was stopping (Error: too many open files)',
    ])
  })

  test('whose start has failed has an aborted signal', async () => {
    let signal: AbortSignal | undefined
    const host = await (
      await startAlone()
    ).restart({ start: (options) => (({ signal } = options), fail()) })
    await expect(host.get('room')).rejects.toThrow(FAILURE.message)
    await pass(1)
    expect(signal?.aborted).toBe(true)
  })

  test('has its storage open only once at a time, and closes it', async () => {
    const { hosts, restart } = await startAlone()
    const disk = hosts.directory('a').open()
    const open = { now: 0, peak: 0 }
    const group: typeof disk.group = (...args) => {
      open.peak = Math.max(open.peak, ++open.now)
      let isOpen = true
      const dispose = async () => void ((open.now -= Number(isOpen)), (isOpen = false))
      return Object.assign(disk.group(...args), { [Symbol.asyncDispose]: dispose })
    }
    const host = await restart({ disk: { ...disk, group } })
    await hosts.read('a', 'room')
    await host.recover('room', { firstCommands: async () => [] })
    await host.delete('room')
    expect(open).toEqual({ now: 0, peak: 1 })
  })

  test('is restarted without a warning if the application closes its node', async () => {
    const { hosts, host, room } = await startAlone()
    await room.node.close()
    await until(() => host.status().leading === 1)
    expect([await hosts.read('a', 'room'), hosts.warnings]).toEqual([['first'], []])
  })

  test('is retried with backoff, at least once a minute, and promptly again after a long run', async () => {
    const startsMs: number[] = []
    const { restart } = await startAlone()
    const host = await restart({
      start: (...args) => (startsMs.push(virtualTime().now()) < 10 ? fail() : startRoom(...args)),
    })
    await pass(400_000)
    const delaysMs = startsMs.slice(1).map((atMs, previous) => atMs - startsMs[previous]!)
    expect(delaysMs.at(-1)).toBeGreaterThan(10 * delaysMs[0]!)
    expect(Math.max(...delaysMs)).toBeLessThan(61_000)

    const { node, machine } = (await host.get('room'))!
    machine.failure = new Error('cannot apply')
    await Promise.allSettled([node.propose(text('second')), node.stopped])
    await pass(2 * delaysMs[0]!)
    expect(host.status().failed).toEqual([])
  })

  test('is not started by requests while it waits for its retry, or after its deletion', async () => {
    let starts = 0
    const host = await (await startAlone()).restart({ start: () => (starts++, fail()) })
    for (let call = 0; call < 3; call++)
      await expect(host.get('room')).rejects.toThrow(FAILURE.message)
    await host.delete('room')
    await pass(3_000)
    expect([starts, host.status().failed]).toEqual([1, []])
  })

  test('that is deleted while it starts is closed, and get then finds no group', async () => {
    const { hosts, restart } = await startAlone()
    await pass(1_100)
    const host = await restart({ start: (...args) => pass(500).then(() => startRoom(...args)) })
    const getting = host.get('room')
    await pass(100)
    await host.delete('room')
    expect([await getting, hosts.warnings, hosts.storing('room')]).toEqual([undefined, [], ''])
  })

  test('has its state deleted only once', async () => {
    const deleted: string[] = []
    const { host } = await startAlone({ deleteState: (name) => deleted.push(name) })
    await host.delete('room')
    await host.create('room', ['a'])
    expect(deleted).toEqual(['room'])
  })

  test('fails if its storage cannot be closed', async () => {
    const { host, disk } = await startAlone()
    const { group } = disk
    disk.group = (...args) => Object.assign(group(...args), { [Symbol.asyncDispose]: fail })
    await (await host.create('new', ['a'])).node.close()
    await pass(1)
    expect(host.status().failed).toMatchObject([{ name: 'new', error: { cause: FAILURE } }])
  })

  test('does not rewrite its record after a restart or a write', async () => {
    const { hosts, restart } = await startAlone()
    const stored = () => hosts.directory('a').groups.get('room')
    await pass(5_000)
    const saved = stored()
    await restart()
    await hosts.write('a', 'room', 'second')
    await pass(5_000)
    expect(stored()).toBe(saved)
  })
})
