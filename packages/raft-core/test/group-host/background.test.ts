/** Tests when a host polls, compares and unloads its replicas. The replicas are stubs. */
import { describe, expect, onTestFinished, test } from 'vitest'
import type { HostContext } from '../../src/group-host/context.ts'
import { Maintenance } from '../../src/group-host/maintenance.ts'
import { PositionCheck } from '../../src/group-host/position-check.ts'
import type { ReplicaPosition } from '../../src/group-host/position.ts'
import type { Report } from '../../src/group-host/reports.ts'
import { UnloadedRecords } from '../../src/group-host/unloaded-records.ts'
import { Unloading } from '../../src/group-host/unloading.ts'
import { PeerMonitor } from '../../src/shared-transport/peer-monitor.ts'
import { pass, virtualTime } from '../shared-transport/network.ts'
import { Gate, macrotask } from '../support/world.ts'
import type { Room } from './hosts.ts'
import { peersOf, running, stopped, view } from './reports.ts'

const range = (length: number): string[] => Array.from({ length }, (_, at) => `${at}`)

/** The context of the host `a`, whose peers `b`, `c` and `d` are up. */
function createContext(options: object = {}, transport: object = {}) {
  const environment = virtualTime()
  const stopping = new AbortController()
  onTestFinished(() => stopping.abort())
  const monitor = () => Object.assign(new PeerMonitor(1), { kind: 'host' })
  const monitors: Record<'b' | 'c' | 'd', PeerMonitor> = {
    b: monitor(),
    c: monitor(),
    d: monitor(),
  }
  const links = new Map(Object.entries(monitors).map(([id, each]) => [id, { monitor: each }]))
  const paced = new Set<string>()
  const context = {
    id: 'a',
    options,
    shared: { environment, links, transport, pacer: paced },
    signal: stopping.signal,
    unloadEpoch: 1,
    peers: () => peersOf('abcd'),
    spawn() {},
  } as unknown as HostContext<Room>
  return { context, monitors, paced, stopping }
}

describe('a replica polls', () => {
  function start(names = ['room'], fields: Partial<Report> = {}) {
    const { context, monitors } = createContext()
    const all = names.map((name) => ({
      name,
      isLive: true,
      hasNews: false,
      member: { raft: { leader: null as string | null } },
      record: stopped(view(), fields),
    }))
    const polls: { name: string; at: number; options: object }[] = []
    const gate = new Gate()
    let checks = 0
    const replicas = {
      size: all.length,
      values: () => all,
      get() {},
      async change() {},
      forgetIfUnused() {},
      announce: (name: string, options: object) => (
        polls.push({ name, at: checks, options }),
        gate.pass()
      ),
    }
    const maintenance = new Maintenance(context, replicas as never, null as never)
    /** Returns the numbers of the checks that have polled. */
    async function check(times: number): Promise<number[]> {
      const before = polls.length
      for (let left = times; left > 0; left--) {
        checks += 1
        maintenance.check()
        await macrotask()
      }
      return polls.slice(before).map(({ at }) => at)
    }
    return { replica: all[0]!, polls, gate, monitors, check }
  }

  test('at doubling intervals while it has no leader, and then starts over', async () => {
    const { replica, polls, check } = start()
    expect(await check(230)).toEqual([3, 6, 12, 24, 48, 96, 160, 224])
    expect(polls[0]?.options).toEqual({ isBrief: true, isPassive: true })
    replica.member.raft.leader = 'b'
    expect(await check(70)).toEqual([])
    replica.member.raft.leader = null
    expect(await check(6)).toEqual([303, 306])
  })

  test('earlier after news, but not because a peer has returned', async () => {
    const { replica, monitors, check } = start()
    monitors.b.isDown = true
    await check(24)
    monitors.b.isDown = false
    expect(await check(5)).toEqual([])
    replica.hasNews = true
    expect(await check(30)).toEqual([32])
  })

  test('immediately if it is an old copy, and whenever a peer returns', async () => {
    const { polls, monitors, check } = start(['room'], { isRolledBack: true })
    expect(await check(8)).toEqual([1, 2, 4, 8])
    expect(polls[0]?.options).toMatchObject({ isPassive: false })
    monitors.b.isDown = true
    expect(await check(2)).toEqual([])
    monitors.b.isDown = false
    expect(await check(2)).toEqual([11])
  })

  test('only after its previous poll has ended', async () => {
    const { gate, check } = start()
    gate.isShut = true
    expect(await check(10)).toEqual([3])
    gate.open()
    await macrotask()
    expect(await check(1)).toEqual([11])
  })

  test('in turn with the others, at most 100 per check', async () => {
    const { polls, check } = start(range(150))
    expect([(await check(3)).length, (await check(1)).length]).toEqual([100, 50])
    expect(polls.map(({ name }) => name)).toEqual(range(150))
  })
})

describe('the position check', () => {
  const OWN = '1 2 5'

  function start(names = ['room'], transport: object = {}) {
    const { context, ...rest } = createContext({}, transport)
    const unloaded = new UnloadedRecords()
    for (const name of names) unloaded.add(name, stopped(view()))
    const updated = new Set<string>()
    const queries: { to: string; names: readonly string[] }[] = []
    const peers = {
      /** Undefined if the process does not respond. */
      positionOn: (() => OWN) as (id: string) => ReplicaPosition | undefined,
      /** The reply of release 0.8, which ignores `positions`. */
      oldReport: undefined as ((name: string) => Report | null) | undefined,
      gate: new Gate(),
    }
    async function call(to: string, type: string, [name, asked]: [string, string[] & Report]) {
      if (peers.oldReport)
        return type === 'exchange' && asked.isPassive ? peers.oldReport(name) : null
      if (asked.length === 0) return []
      queries.push({ to, names: asked })
      await peers.gate.pass()
      return peers.positionOn(to) === undefined ? null : asked.map(() => peers.positionOn(to))
    }
    const outdated = new Set<string>()
    const replicas = {
      unloaded,
      outdated,
      reportOn: () => ({}),
      updateSoon: (name: string) => updated.add(name),
    }
    const positions = new PositionCheck(context, replicas as never, { call } as never)
    /** Checks once per second, and returns the processes that were queried. */
    async function check(times = 1): Promise<string> {
      queries.length = 0
      for (let left = times; left > 0; left--) {
        positions.check()
        await pass(1_000)
      }
      return queries.map(({ to }) => to).join('')
    }
    const pending = () =>
      Array.from('bcd')
        .filter((id) => positions.isPending(id))
        .join('')
    return { ...rest, unloaded, outdated, updated, queries, peers, check, pending }
  }

  test('queries the members after a start, a return or a stall, and once a minute', async () => {
    const { monitors, check, pending } = start()
    expect([pending(), await check(), pending(), await check(3)]).toEqual(['bcd', 'bc', '', ''])
    monitors.c.returns += 1
    expect([pending(), await check(2)]).toEqual(['c', 'c'])
    await pass(1_500)
    expect([await check(), await check(59), await check(3)]).toEqual(['bc', '', 'bc'])
  })

  test('queries less often with very many groups', async () => {
    const { check } = start(range(7_000))
    await check()
    expect([await check(69), (await check(3)).length > 0]).toEqual(['', true])
  })

  test('has nothing pending without unloaded groups', async () => {
    const { unloaded, check, pending } = start([])
    expect([pending(), await check()]).toEqual(['', ''])
    unloaded.add('room', stopped(view()))
    expect([pending(), await check()]).toEqual(['', ''])
  })

  test('waits for a process that is lost or runs no host, and retries a failed query', async () => {
    const { monitors, peers, check, pending } = start()
    monitors.b.isDown = true
    monitors.c.kind = 'transport'
    expect([await check(), pending()]).toEqual(['', 'bc'])
    monitors.b.isDown = false
    monitors.c.kind = 'host'
    peers.positionOn = (id) => (id === 'b' ? undefined : OWN)
    expect([await check(2), pending()]).toEqual(['bcb', 'b'])
  })

  test.each<[ReplicaPosition, boolean, number]>([
    [OWN, false, 0],
    [OWN, true, 1],
    ['1 2 6', false, 1],
    [false, false, 1],
    [null, false, 1],
    [true, true, 0],
  ])(
    'with the reply %j (needs a leader: %s) loads %i groups',
    async (position, needsLeader, count) => {
      const { unloaded, updated, peers, check } = start([])
      unloaded.add('room', stopped(view(), { needsLeader }))
      peers.positionOn = () => position
      await check()
      expect(updated.size).toBe(count)
    },
  )

  test.each<[ReplicaPosition, number]>([
    [null, 0],
    ['1 3 9', 1],
  ])('asks other processes if all other members are lost (reply %j)', async (position, count) => {
    const { unloaded, updated, monitors, queries, peers, check } = start()
    unloaded.add('alone', stopped(view('a')))
    unloaded.add('retired', stopped(view('a e')))
    monitors.b.isDown = monitors.c.isDown = true
    peers.positionOn = () => position
    await check()
    expect([queries, updated.size]).toEqual([[{ to: 'd', names: ['room', 'retired'] }], 2 * count])
  })

  test('compares the reports of release 0.8, once all have arrived', async () => {
    const { updated, peers, check, pending } = start(['same', 'starting', 'ahead'])
    peers.oldReport = (name) => (name === 'same' ? running(view()) : null)
    await check()
    expect([updated.size, pending()]).toEqual([0, 'bc'])
    const ahead = view('a b c', { index: 6 })
    peers.oldReport = (name) =>
      ({ starting: stopped(ahead), ahead: running(ahead) })[name] ?? running(view())
    await check()
    expect([[...updated], pending()]).toEqual([['ahead'], ''])
  })

  test.each([
    [range(5), [2, 2, 1]],
    [range(3).map((name) => name.repeat(20)), [1, 1, 1]],
  ])('fits its queries into the messages of the transport (%#)', async (names, sizes) => {
    const { queries, check } = start(names, { maxMessageBytes: 600 })
    await check()
    const batches = queries.flatMap((query) => (query.to === 'b' ? [query.names] : []))
    expect([batches.map(({ length }) => length), batches.flat()]).toEqual([sizes, names])
  })

  test('runs one scan at a time, which skips loaded groups and lost processes', async () => {
    const { unloaded, monitors, queries, peers, check, pending } = start(range(5), {
      maxMessageBytes: 600,
    })
    peers.gate.isShut = true
    expect(await check(2)).toBe('bc')
    unloaded.take('4')
    monitors.c.isDown = true
    peers.gate.open()
    await pass(10)
    expect([queries.slice(2), pending()]).toEqual([[{ to: 'b', names: ['2', '3'] }], 'c'])
  })

  test('ends its scan when the host stops', async () => {
    const { stopping, check, pending } = start(range(5), { maxMessageBytes: 600 })
    stopping.abort()
    expect([await check(), pending()]).toEqual(['bc', 'bcd'])
  })

  test('counts a group as outdated only while it waits for the pacer', async () => {
    const { outdated, paced, check } = start([])
    outdated.add('waiting').add('started')
    paced.add('waiting')
    await check()
    expect([...outdated]).toEqual(['waiting'])
  })
})

describe('unloading', () => {
  function start(options: object, names: Iterable<string>) {
    const { context, stopping } = createContext(options)
    const stubs = new Map<string, { isPaused: boolean; isChanging: boolean }>()
    const unloaded: string[] = []
    const [changes, closes] = [new Gate(), new Gate()]
    const replicas = {
      get: (name: string) => stubs.get(name),
      change: (name: string, work: (replica: unknown) => unknown) =>
        changes.pass().then(() => work(stubs.get(name))),
    }
    const unloading = new Unloading(context, replicas as never)
    function load(name: string): void {
      const stub = {
        isPaused: true,
        isChanging: false,
        mayUnload: () => stub.isPaused,
        unload: () => (unloaded.push(name), closes.pass().then(() => unloading.noteStop(name))),
      }
      stubs.set(name, stub)
      unloading.noteStart(name)
    }
    for (const name of names) load(name)
    const outcomes: Record<string, unknown> = {}
    const admit = (name: string, signal = stopping.signal): void =>
      void unloading.admit(name, signal).then(
        () => (outcomes[name] = 'admitted'),
        (error: Error & { code?: string }) => (outcomes[name] = error.code ?? error),
      )
    async function after(ms: number): Promise<string> {
      await pass(ms)
      unloading.check()
      await pass(1)
      return unloaded.join('')
    }
    return { unloading, stubs, unloaded, changes, closes, outcomes, stopping, load, admit, after }
  }

  test('counts the idle time from the latest request or activity', async () => {
    const { unloading, stubs, after } = start({ unloadAfterMs: 5_000 }, 'xyz')
    stubs.get('x')!.isPaused = false
    expect(await after(2_000)).toBe('')
    stubs.get('x')!.isPaused = true
    expect(await after(2_000)).toBe('')
    unloading.noteRequest('y')
    expect([await after(1_500), await after(2_000), await after(2_000)]).toEqual(['z', 'zx', 'zxy'])
  })

  test('spares a replica that is changing, or is requested or held at the last moment', async () => {
    const { unloading, stubs, changes, after } = start({ unloadAfterMs: 1_000 }, 'wxyz')
    stubs.get('w')!.isChanging = changes.isShut = true
    await after(1_000)
    unloading.noteRequest('x')
    using _ = unloading.hold('y')
    changes.open()
    expect(await after(1)).toBe('z')
  })

  test('closes a limited number of replicas at a time, and each only once', async () => {
    const { unloaded, closes, after } = start({ unloadAfterMs: 1_000 }, range(450))
    closes.isShut = true
    await after(1_000)
    expect(unloaded).toHaveLength(400)
    closes.open()
    await after(1)
    expect(unloaded).toEqual(range(450))
  })

  test('promptly evicts only the least recently used replica beyond the limit', async () => {
    const { unloading, unloaded, load, after } = start({ maxLoadedGroups: 2 }, 'xy')
    unloading.noteRequest('x')
    unloading.noteRequest('missing')
    expect(await after(2_000)).toBe('')
    for (const name of 'vw') {
      load(name)
      await pass(100)
    }
    expect(unloaded).toEqual(['y', 'x'])
  })

  test('admits a loaded or held group immediately, and others in order as slots become free', async () => {
    const { unloading, stubs, outcomes, admit } = start({ maxLoadedGroups: 3 }, 'x')
    stubs.get('x')!.isPaused = false
    const holds = Array.from('xyz', (name) => unloading.hold(name))
    for (const name of 'uvwxy') admit(name)
    await pass(1)
    expect([Object.keys(outcomes).join(''), unloading.waiting]).toEqual(['xy', 3])
    holds[2]![Symbol.dispose]()
    await pass(100)
    expect([Object.keys(outcomes).join(''), unloading.waiting]).toEqual(['xyu', 2])
  })

  test('gives the application a second to use a group, and then admits all calls for the next one', async () => {
    const { unloading, unloaded, outcomes, admit } = start({ maxLoadedGroups: 1 }, 'x')
    unloading.noteRequest('x')
    for (const name of 'yy') admit(name)
    await pass(990)
    expect([unloaded, outcomes]).toEqual([[], {}])
    await pass(20)
    expect([unloaded, outcomes, unloading.waiting]).toEqual([['x'], { y: 'admitted' }, 0])
  })

  test('frees a slot when its call releases it', async () => {
    const { unloading, outcomes, stopping, admit } = start({ maxLoadedGroups: 1 }, '')
    const held = await unloading.admit('x', stopping.signal)
    admit('y')
    held[Symbol.dispose]()
    await pass(100)
    expect(outcomes).toEqual({ y: 'admitted' })
  })

  test('evicts another replica only if an unload is slow, and keeps its slot occupied', async () => {
    const { unloaded, closes, outcomes, admit } = start({ maxLoadedGroups: 3 }, 'xyz')
    await pass(1_000)
    closes.isShut = true
    admit('w')
    await pass(400)
    expect(unloaded).toEqual(['x'])
    await pass(200)
    expect([unloaded, outcomes]).toEqual([['x', 'y'], {}])
    admit('x')
    await pass(1)
    expect(outcomes).toEqual({})
    closes.open()
    await pass(1)
    expect(outcomes).toEqual({ w: 'admitted', x: 'admitted' })
  })

  test('rejects a waiting call after ten seconds, or when its signal aborts', async () => {
    const { unloading, outcomes, admit } = start({ maxLoadedGroups: 1 }, '')
    using _ = unloading.hold('x')
    await pass(5_000)
    const cancel = new AbortController()
    admit('y')
    admit('z', cancel.signal)
    cancel.abort('cancelled')
    await pass(9_900)
    expect([outcomes, unloading.waiting]).toEqual([{ z: 'cancelled' }, 1])
    await pass(200)
    expect([outcomes['y'], unloading.waiting]).toEqual(['UNAVAILABLE', 0])
  })

  test('ends when the host stops', async () => {
    const { stopping, after } = start({ maxLoadedGroups: 1 }, 'xy')
    stopping.abort()
    expect(await after(100)).toBe('')
  })
})
