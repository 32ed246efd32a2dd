/** Tests that membership changes under load lose no acknowledged writes. */
import { rm } from 'node:fs/promises'
import { planMember, StartError } from '@coracle/tooling-processes'
import { concurrently, freePorts, until } from '@coracle/tooling-test-support'
import { describe, expect, test } from 'vitest'
import { adminOf, type Member } from '../../support/admin.ts'
import { listTexts } from '../../support/direct-client.ts'
import {
  expectAllHold,
  putSomewhere,
  SHORT_TIMEOUTS,
  startCluster,
  type StartOptions,
  type TestCluster,
  TestMember,
} from '../../support/members.ts'

function peerUrlOf({ plan }: TestMember): string {
  return `http://127.0.0.1:${plan.peerPort}`
}

/** A test cluster that supports adding and removing members. */
class ResizableCluster implements AsyncDisposable {
  readonly members: TestMember[]
  readonly #founded: TestCluster
  readonly #all: TestMember[]
  #count: number

  constructor(founded: TestCluster) {
    this.#founded = founded
    this.members = [...founded.members]
    this.#all = [...founded.members]
    this.#count = founded.members.length
  }

  /** Adds a member to the cluster, starts it and waits until it is ready. */
  async grow(options: { readonly isLearner?: boolean } = {}): Promise<TestMember> {
    const { member } = await this.add(options)
    await member.ready()
    return member
  }

  async add(
    options: { readonly isLearner?: boolean; readonly start?: StartOptions } = {},
  ): Promise<{ readonly member: TestMember; readonly id: string }> {
    const plan = await planMember(this.#founded.directory, { name: `infra${++this.#count}` })
    const via = this.members[this.#count % this.members.length] as TestMember
    using admin = adminOf(via.address)
    const { id } = await admin.add(`http://127.0.0.1:${plan.peerPort}`, options)
    const cluster = { members: [...this.members.map((each) => each.plan), plan], flags: EXISTING }
    const member = new TestMember(cluster, plan, options.start)
    this.members.push(member)
    this.#all.push(member)
    return { member, id }
  }

  async shrink(gone: TestMember): Promise<void> {
    const at = this.members.indexOf(gone)
    this.members.splice(at, 1)
    const via = this.members[at % this.members.length] as TestMember
    using admin = adminOf(via.address)
    const found = (await admin.members()).find(({ name }) => name === gone.plan.name)
    await admin.remove(found?.id ?? '1')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const member of this.#all.slice(this.#founded.members.length))
      await member[Symbol.asyncDispose]()
    await this.#founded[Symbol.asyncDispose]()
  }
}

const EXISTING = ['--initial-cluster-state=existing', ...SHORT_TIMEOUTS]
const REMOVED = 'the member has been permanently removed from the cluster'

async function growing(size: number, flags: readonly string[] = []): Promise<ResizableCluster> {
  return new ResizableCluster(await startCluster({ size, flags: [...SHORT_TIMEOUTS, ...flags] }))
}

async function membersOf(member: TestMember): Promise<readonly Member[]> {
  using admin = adminOf(member.address)
  return await admin.members()
}

async function leaderOf(members: readonly TestMember[]): Promise<TestMember> {
  return until('there is a leader', async () => {
    const { memberId, leader } = await (members[0] as TestMember).client.status()
    if (leader === null) return null
    if (leader === memberId) return members[0] ?? null
    const statuses = await Promise.all(members.map(({ client }) => client.status()))
    return members[statuses.findIndex((status) => status.memberId === leader)] ?? null
  })
}

interface Load {
  /** Stops the load and returns the acknowledged writes. */
  stop(): Promise<ReadonlyMap<string, string>>
}

/** Starts clients that write continuously to the current members. */
function startLoad(members: readonly TestMember[]): Load {
  const acknowledged = new Map<string, string>()
  const over = new AbortController()
  let next = 0
  const write = async (): Promise<void> => {
    while (!over.signal.aborted) {
      const key = `load/${next++}`
      await putSomewhere(members, key, `value of ${key}`)
      acknowledged.set(key, `value of ${key}`)
    }
  }
  const writing = Promise.all(Array.from({ length: 4 }, write))
  // Ignore the rejection when the clients are aborted at the end of the test.
  writing.catch(() => {})
  return {
    async stop() {
      over.abort()
      await writing
      return acknowledged
    },
  }
}

function loggedRemoval(member: TestMember): boolean {
  return member.log.some(({ msg }) => msg === REMOVED)
}

describe('membership changes under write load', () => {
  test('scaling up from one member to five and down to three loses no acknowledged writes', async () => {
    await using cluster = await growing(1)
    const { members } = cluster
    const load = startLoad(members)
    for (let size = 2; size <= 5; size++) {
      const member = await cluster.grow()
      expect((await membersOf(member)).filter(({ name }) => name !== '')).toHaveLength(size)
    }
    for (const gone of members.slice(0, 2)) {
      await cluster.shrink(gone)
      expect(await gone.process.exited).toEqual({ code: 0, signal: null, why: null })
      expect(loggedRemoval(gone)).toBe(true)
    }
    const acknowledged = await load.stop()
    expect(acknowledged.size).toBeGreaterThan(50)
    await expectAllHold(members, 'load/', acknowledged)
    const names = (await membersOf(members[0] as TestMember)).map(({ name }) => name)
    expect(names.sort()).toEqual(['infra3', 'infra4', 'infra5'])
  })

  test('a failed member cannot rejoin after it is replaced', async () => {
    await using cluster = await growing(3)
    const { members } = cluster
    const load = startLoad(members)
    const [dead] = members as [TestMember]
    await dead.kill()
    // Adding an unstarted member now would break the quorum.
    await expect(cluster.grow()).rejects.toThrow('etcdserver: unhealthy cluster')
    await cluster.shrink(dead)
    await cluster.grow()
    const acknowledged = await load.stop()
    await expectAllHold(members, 'load/', acknowledged)

    // The member was removed while it was down, so it detects the removal only after restarting.
    await dead.restart().catch(() => {})
    expect(await dead.process.exited).toMatchObject({ code: 0 })
    const told = dead.log.map(({ msg }) => msg)
    expect(told).toContain(REMOVED)
    expect(told).toContain('data-dir used by this member must be removed')
    // Pause the peers, to verify that the member now detects its removal from its own data
    // directory.
    for (const member of members) member.pause()
    const seen = dead.log.length
    await expect(dead.restart()).rejects.toThrow(StartError)
    expect(await dead.process.exited).toMatchObject({ code: 0 })
    expect(dead.log.slice(seen).map(({ msg }) => msg)).toContain(REMOVED)
    for (const member of members) member.resume()
    await expect(dead.restart({ flags: ['--force-new-cluster'] })).rejects.toThrow(
      'Its data is intact',
    )

    // The removed member cannot rejoin with an empty data directory either.
    await rm(dead.plan.dataDir, { recursive: true })
    await expect(dead.restart()).rejects.toThrow('has already been removed from the cluster')
    await expect(dead.restart({ flags: EXISTING })).rejects.toThrow(
      'unmatched member while checking PeerURLs',
    )
  })

  test('a member that restarts at a new address updates its peer URLs', async () => {
    await using cluster = await startCluster()
    const [moved, ...others] = cluster.members as [TestMember, TestMember, TestMember]
    await moved.kill()
    const [peerPort] = await freePorts(1)
    const url = `http://127.0.0.1:${peerPort}`
    const flags = [`--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`]
    await moved.restart({ flags })
    await moved.logged(({ msg }) => msg === 'updated the peer URLs in the membership')
    const urls = (await membersOf(others[0])).map((member) => [member.name, member.peerURLs])
    expect(urls).toContainEqual([moved.plan.name, [url]])
    // Kill another member, so that writes succeed only if the restarted member is reachable at its
    // new address.
    await others[0].kill()
    await putSomewhere([moved, others[1]], 'key', 'by two of three')
    await expectAllHold([moved, others[1]], 'key', new Map([['key', 'by two of three']]))
  })

  test('a restart with the right peer URL undoes a restart with a mistyped one', async () => {
    await using cluster = await startCluster()
    const [moved, other] = cluster.members as [TestMember, TestMember]
    const isListed = async (url: string): Promise<true | null> =>
      (await membersOf(other)).some(({ peerURLs }) => peerURLs[0] === url) || null
    const wrong = `http://127.0.0.1:${(await freePorts(1))[0]}`
    await moved.stop()
    moved.start({ flags: [`--initial-advertise-peer-urls=${wrong}`] })
    await until('the mistyped URL is listed', () => isListed(wrong))
    await moved.kill()
    await moved.restart()
    await until('the right URL is listed', () => isListed(moved.peerUrl))
  })

  test('the cluster stays available after the leader removes itself', async () => {
    await using cluster = await growing(3)
    const { members } = cluster
    const leader = await leaderOf(members)
    const others = members.filter((member) => member !== leader)
    using admin = adminOf(leader.address)
    const found = (await admin.members()).find(({ name }) => name === leader.plan.name)
    expect(await admin.remove(found?.id ?? '')).toHaveLength(2)
    expect(await leader.process.exited).toMatchObject({ code: 0 })
    await putSomewhere(others, 'after', 'the leader went')
    await expectAllHold(others, 'after', new Map([['after', 'the leader went']]))
  })
})

describe('a learner', () => {
  test('can be promoted after it catches up', async () => {
    await using cluster = await growing(3, ['--snapshot-count=50', '--snapshot-catchup-entries=5'])
    const { members } = cluster
    const [first, second] = members as [TestMember, TestMember]
    await concurrently(200, 20, (i) => first.client.put(`old/${i}`, 'x'.repeat(100)))
    const { member, id } = await cluster.add({ isLearner: true })
    using admin = adminOf(second.address)
    await expect(admin.add('http://127.0.0.1:9', { isLearner: true })).rejects.toThrow(
      'etcdserver: too many learner members in cluster',
    )
    await member.ready()
    expect((await admin.members()).find((each) => each.id === id)).toMatchObject({
      isLearner: true,
      name: 'infra4',
    })
    await expect(member.client.put('a', 'b')).rejects.toThrow('rpc not supported for learner')
    expect(await listTexts(member.client, 'old/', { serializable: true })).toHaveProperty('size')
    const others = await membersOf(first)
    const voter = others.find(({ isLearner }) => !isLearner)
    await expect(admin.promote(voter?.id ?? '')).rejects.toThrow(
      'etcdserver: can only promote a learner member',
    )
    await admin.promote(id)
    await member.client.put('a', 'b')
    await expectAllHold(members, 'a', new Map([['a', 'b']]))
  })

  test('cannot be promoted before it has started', async () => {
    await using cluster = await growing(1)
    const [first] = cluster.members as [TestMember]
    await concurrently(50, 10, (i) => first.client.put(`old/${i}`, 'x'))
    using admin = adminOf(first.address)
    const { id } = await admin.add('http://127.0.0.1:9', { isLearner: true })
    await expect(admin.promote(id)).rejects.toThrow(
      'etcdserver: can only promote a learner member which is in sync with leader',
    )
    expect(await admin.remove(id)).toHaveLength(1)
  })
})

describe('the leader and followers return etcd-compatible errors', () => {
  test('rejects unknown members, invalid URLs and changes that would cause quorum loss', async () => {
    await using cluster = await growing(3)
    const { members } = cluster
    const leader = await leaderOf(members)
    const follower = members.find((member) => member !== leader) as TestMember
    for (const member of [leader, follower]) {
      using admin = adminOf(member.address)
      await expect(admin.remove('1234')).rejects.toThrow(
        '5 NOT_FOUND: etcdserver: member not found',
      )
      await expect(admin.promote('1234')).rejects.toThrow('etcdserver: member not found')
      await expect(admin.update('1234', 'http://h:1')).rejects.toThrow(
        'etcdserver: member not found',
      )
      await expect(admin.update('1234', 'nonsense')).rejects.toThrow('etcdserver: member not found')
      await expect(admin.add('nonsense')).rejects.toThrow(
        'etcdserver: given member URLs are invalid',
      )
      await expect(admin.add(peerUrlOf(leader))).rejects.toThrow(
        'etcdserver: Peer URLs already exists',
      )
      const other = (await admin.members()).find(({ name }) => name === follower.plan.name)
      await expect(admin.update(other?.id ?? '', peerUrlOf(leader))).rejects.toThrow(
        'etcdserver: Peer URLs already exists',
      )
    }
    using admin = adminOf(follower.address)
    // Members four and five never start, so adding a sixth would break the quorum.
    const { id } = await admin.add('http://127.0.0.1:9')
    await admin.add('http://127.0.0.1:10')
    await expect(admin.add('http://127.0.0.1:11')).rejects.toThrow(
      'etcdserver: re-configuration failed due to not enough started members',
    )
    expect(await admin.members()).toHaveLength(5)
    expect(await admin.remove(id)).toHaveLength(4)
  })

  test('rejects removal of the last member', async () => {
    await using cluster = await growing(1)
    using admin = adminOf((cluster.members[0] as TestMember).address)
    const [only] = await admin.members()
    await expect(admin.remove(only?.id ?? '')).rejects.toThrow(
      'etcdserver: re-configuration failed due to not enough started members',
    )
  })
})

describe('startup checks for a member without data', () => {
  test('a member that lost its data can neither bootstrap again nor rejoin with its old ID', async () => {
    await using cluster = await growing(3)
    const [lost] = cluster.members as [TestMember]
    await lost.kill()
    await rm(lost.plan.dataDir, { recursive: true })
    await expect(lost.restart()).rejects.toThrow(/^member [0-9a-f]+ has already been bootstrapped$/)
    await expect(lost.restart({ flags: EXISTING })).rejects.toThrow('has already been bootstrapped')
  })

  test('rejects a member that was not added or has a mismatched member list', async () => {
    await using cluster = await growing(1)
    const [initialMember] = cluster.members as [TestMember]
    const [clientPort = 0, peerPort = 0] = await freePorts(2)
    const plan = {
      name: 'stranger',
      clientPort,
      peerPort,
      dataDir: `${initialMember.plan.dataDir}-x`,
    }
    const flags = { members: [initialMember.plan, plan], flags: EXISTING }
    await using stranger = new TestMember(flags, plan)
    await expect(stranger.ready()).rejects.toThrow(
      'error validating peerURLs: member count is unequal',
    )
    await initialMember.kill()
    await expect(stranger.restart()).rejects.toThrow(
      'could not retrieve cluster information from the given URLs',
    )
  })

  test('a member that joined the cluster ignores --initial-cluster-state on restart', async () => {
    await using cluster = await growing(1)
    const member = await cluster.grow()
    await member.client.put('a', '1')
    await member.kill()
    await member.restart({ flags: ['--initial-cluster-state=new'] })
    await expectAllHold(cluster.members, 'a', new Map([['a', '1']]))
  })
})

test('a learner stays a learner when its address changes', async () => {
  await using cluster = await growing(1)
  const [initialMember] = cluster.members as [TestMember]
  using admin = adminOf(initialMember.address)
  const added = await admin.add('http://127.0.0.1:9', { isLearner: true })
  await admin.update(added.id, 'http://127.0.0.1:10')
  const found = (await admin.members()).find(({ id }) => id === added.id)
  expect(found).toEqual({ ...added, peerURLs: ['http://127.0.0.1:10'], isLearner: true })
})

test('a member keeps its data, ID and attributes when its address changes', async () => {
  await using cluster = await growing(3)
  const { members } = cluster
  const [first, moved] = members as [TestMember, TestMember]
  const { id } = (await membersOf(first)).find(({ name }) => name === moved.plan.name) as Member
  const [port = 0] = await freePorts(1)
  const url = `http://127.0.0.1:${port}`
  using admin = adminOf(first.address)
  const before = (await admin.members()).find((each) => each.id === id)
  await admin.update(id, url)
  expect((await admin.members()).find((each) => each.id === id)).toEqual({
    ...before,
    peerURLs: [url],
  })
  await moved.kill()
  await moved.restart({
    flags: [`--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`],
  })
  await moved.client.put('moved', 'yes')
  await expectAllHold(members, 'moved', new Map([['moved', 'yes']]))
})

test('updating a peer URL does not block writes while another member is down', async () => {
  await using cluster = await growing(3)
  const { members } = cluster
  const leader = await leaderOf(members)
  const [down, healthy] = members.filter((member) => member !== leader) as [TestMember, TestMember]
  using admin = adminOf(leader.address)
  const { id } = (await admin.members()).find(({ name }) => name === healthy.plan.name) as Member
  await down.kill()
  const [port = 0] = await freePorts(1)
  await admin.update(id, `http://127.0.0.1:${port}`)
  for (let i = 0; i < 10; i++) await putSomewhere([leader, healthy], `k${i}`, 'v')
})
