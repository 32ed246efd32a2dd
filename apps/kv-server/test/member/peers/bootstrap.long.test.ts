/**
 * Tests that a member with an empty data directory cannot bootstrap a second cluster or vote for a
 * lagging member.
 */
import { rm } from 'node:fs/promises'
import { eventually } from '@coracle/tooling-test-support'
import { describe, expect, test } from 'vitest'
import { adminOf } from '../../support/admin.ts'
import { Authority } from '../../support/authority.ts'
import {
  createCluster,
  expectAllHold,
  putSomewhere,
  standInFor,
  type TestMember,
} from '../../support/members.ts'

type Three = [TestMember, TestMember, TestMember]

const AUTO_JOIN = { flags: ['--auto-join'] }
const DATA = new Map([['key', 'acknowledged']])

async function wipe(member: TestMember): Promise<void> {
  await member.kill()
  await rm(member.plan.dataDir, { recursive: true, force: true })
  member.log.length = 0
}

async function createStoppedCluster() {
  const cluster = await createCluster({ size: 3 })
  await Promise.all(cluster.members.map(wipe))
  return cluster
}

function logged(member: TestMember, text: string): Promise<unknown> {
  return member.logged((line) => line.text.includes(text))
}

async function startAlone(member: TestMember): Promise<void> {
  await member.restart({ flags: [`--initial-cluster=${member.plan.name}=${member.peerUrl}`] })
  await putSomewhere([member], 'key', 'acknowledged')
}

/**
 * Simulates a disk loss. Afterwards, all members are stopped, and one write exists only on the
 * `intact` member.
 */
async function loseDisk([emptied, lagging, intact]: Three): Promise<void> {
  await Promise.all([emptied, lagging, intact].map((member) => member.ready()))
  await eventually(() => lagging.client.get('key'))
  await lagging.stop()
  await putSomewhere([emptied, intact], 'key', 'acknowledged')
  await Promise.all([intact.kill(), wipe(emptied)])
}

async function expectThreeVoters(members: Three, data = DATA): Promise<void> {
  await Promise.all(members.map((member) => member.ready()))
  await eventually(() => expectAllHold(members, 'key', data))
  using admin = adminOf(members[0].address)
  expect((await admin.members()).map(({ isLearner }) => isLearner)).toEqual([false, false, false])
}

async function bootstrapWithoutLast([first, second, last]: Three): Promise<void> {
  await using _ = await standInFor(last, first)
  await Promise.all([first.restart(), second.restart()])
  await putSomewhere([first, second], 'key', 'acknowledged')
}

test('an empty majority does not bootstrap while the member with the data is down', async () => {
  await using cluster = await createCluster({ size: 3 })
  const [first, second, intact] = cluster.members as Three
  await cluster.ready()
  await Promise.all([intact.kill(), wipe(first), wipe(second)])
  second.start()
  await logged(first.start(), 'waiting for all initial members')
  expect(first.logText()).not.toContain('ready to serve client requests')
  intact.start()
  await expect(first.ready()).rejects.toThrow('has already been bootstrapped')
})

test('a member can start late if it has responded to the bootstrap check', async () => {
  await using cluster = await createStoppedCluster()
  const [, second, late] = cluster.members as Three
  await bootstrapWithoutLast(cluster.members as Three)
  await late.restart()
  await expectAllHold([second, late], 'key', DATA)
})

test('a late member does not vote while a member that may have seen it before is down', async () => {
  await using cluster = await createStoppedCluster()
  const [first, second, late] = cluster.members as Three
  await bootstrapWithoutLast([first, second, late])
  await Promise.all([first.kill(), second.kill()])
  second.start()
  await logged(late.start(), 'not voting yet')
  expect(late.logText()).not.toContain('ready to serve client requests')
  await expectThreeVoters([first.start(), second, late])
})

test('a member does not bootstrap if a listed peer belongs to another cluster', async () => {
  await using cluster = await createStoppedCluster()
  const [single, early, late] = cluster.members as Three
  await logged(early.start(), 'started member')
  await startAlone(single)
  await Promise.all([early, late.start()].map((each) => logged(each, 'already belongs to cluster')))
  await wipe(single)
  await expectThreeVoters([single.start(), early, late], new Map())
})

test('a member with a different cluster token is rejected, and delays the bootstrap', async () => {
  await using cluster = await createStoppedCluster()
  const [one, two, outsider] = cluster.members as Three
  await logged(outsider.start({ flags: ['--initial-cluster-token=wrong'] }), 'started member')
  two.start()
  await one
    .start()
    .logged(({ msg, text }) => msg === 'connection refused' && text.includes('wrong cluster'))
  expect(one.logText()).not.toContain('ready to serve client requests')
  await wipe(outsider)
  await expectThreeVoters([one, two, outsider.start({ flags: [] })], new Map())
})

test.each([[[]], [['--auto-join']]])(
  'a cluster can be rebuilt one member at a time with a new token %j',
  async (flags) => {
    await using cluster = await createCluster({ size: 3 })
    const members = cluster.members as Three
    await cluster.ready()
    await putSomewhere(members, 'key', 'old')
    for (const member of members) {
      await wipe(member)
      member.start({ flags: [...flags, '--initial-cluster-token=second'] })
      if (member !== members[2]) await logged(member, 'restart each of')
    }
    await expectThreeVoters(members, new Map())
    expect(await members[0].client.get('key')).toBeNull()
  },
)

test('a sole initial member that lost its data stops once its grown cluster reaches it', async () => {
  await using cluster = await createStoppedCluster()
  const members = cluster.members as Three
  const [founder, ...others] = members
  await startAlone(founder)
  for (const member of others) await member.restart(AUTO_JOIN)
  await eventually(() => expectThreeVoters(members))
  await wipe(founder)
  const alone = { flags: [`--initial-cluster=${founder.plan.name}=${founder.peerUrl}`] }
  await logged(founder.start(alone), 'its data was lost')
  await expectAllHold(others, 'key', DATA)
  await Promise.all([founder, ...others].map((member) => member.kill()))
  await logged(founder.start(alone), 'has lost entries that it acknowledged')
})

test('a member that lost its data cannot vote for a lagging member', async () => {
  await using cluster = await createCluster({ size: 3 })
  const [emptied, lagging, intact] = cluster.members as Three
  await loseDisk([emptied, lagging, intact])
  await logged(emptied.start(), 'started member')
  lagging.start()
  await expect(emptied.ready()).rejects.toThrow('has already been bootstrapped')
  // The bootstrap check must still fail on a restart, although the data directory is now
  // initialized.
  await expect(emptied.restart()).rejects.toThrow('has already been bootstrapped')
  await Promise.all([intact.restart(), lagging.ready()])
  await expectAllHold([lagging, intact], 'key', DATA)
})

describe('--auto-join', () => {
  test('new members wait for an unreachable existing member instead of bootstrapping', async () => {
    await using cluster = await createStoppedCluster()
    const [single, ...added] = cluster.members as Three
    await startAlone(single)
    await single.kill()
    await Promise.all(added.map((member) => logged(member.start(AUTO_JOIN), 'waiting for all')))
    single.start(AUTO_JOIN)
    await expectThreeVoters([single, ...added])
  })

  test('a member with a different cluster token does not join', async () => {
    await using cluster = await createStoppedCluster()
    const [single, added] = cluster.members as Three
    await startAlone(single)
    added.start({ flags: ['--auto-join', '--initial-cluster-token=staging'] })
    await logged(added, 'a different --initial-cluster-token')
    const view: unknown = await (await fetch(`${single.peerUrl}/members`)).json()
    expect(view).toMatchObject({ members: [{ name: single.plan.name }] })
  })

  test('a member that lost its data rejoins as a new member', async () => {
    await using cluster = await createCluster({ size: 3, options: () => AUTO_JOIN })
    const [emptied, lagging, intact] = cluster.members as Three
    await loseDisk([emptied, lagging, intact])
    await logged(emptied.start(AUTO_JOIN), 'started member')
    lagging.start(AUTO_JOIN)
    await logged(emptied, 'no leader responds')
    intact.start(AUTO_JOIN)
    await expectThreeVoters([emptied, lagging, intact])
  })

  test('uses a certificate that is renewed during the wait, also for listening', async () => {
    using authority = new Authority()
    const flagsFor = ({ certFile, keyFile } = authority.issue()): string[] => [
      `--peer-cert-file=${certFile}`,
      `--peer-key-file=${keyFile}`,
      `--peer-trusted-ca-file=${authority.caFile}`,
      '--peer-client-cert-auth',
    ]
    await using cluster = await createCluster({
      size: 2,
      secure: { clients: false, peers: true },
      flags: flagsFor(),
    })
    await Promise.all(cluster.members.map(wipe))
    const [single, added] = cluster.members as [TestMember, TestMember]
    await startAlone(single)
    const expired = authority.issue({ as: 'added', notAfter: new Date(Date.now() - 1_000) })
    added.start({
      flags: [...flagsFor(expired), '--auto-join', '--initial-cluster-state=existing'],
    })
    await logged(added, 'whether it rejected our certificate')
    authority.issue({ as: 'added' })
    await added.ready()
  })

  test('a process with a duplicate configuration does not evict a running member', async () => {
    await using cluster = await createCluster({ size: 3 })
    await cluster.ready()
    const [member] = cluster.members as Three
    member.start({ flags: ['--auto-join', `--data-dir=${member.plan.dataDir}-copy`] })
    await expect(member.ready()).rejects.toThrow('another member is running at')
  })
})
