/** Runs unmodified etcd clients against the leader and followers. */
import { isInstalled } from '@coracle/tooling-test-support'
import { Etcd3 } from 'etcd3'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { etcdctlTests } from '../support/etcdctl.ts'
import { startCluster, type TestCluster } from '../support/members.ts'

let cluster: TestCluster
beforeAll(async () => {
  cluster = await startCluster()
})
afterAll(() => cluster[Symbol.asyncDispose]())

describe.runIf(isInstalled('etcdctl'))('with etcdctl', () => {
  etcdctlTests(() => cluster)
})

describe.each([0, 1, 2])('the etcd3 npm client on member %i', (memberIndex) => {
  let client: Etcd3
  const connect = (): Etcd3 =>
    (client = new Etcd3({ hosts: `http://${cluster.members[memberIndex]?.address}` }))
  afterEach(() => client.close())

  test('puts, gets, deletes and lists keys', async () => {
    const space = connect().namespace(`etcd3/${memberIndex}/`)
    await space.put('a').value('1')
    await space.put('b').value(JSON.stringify({ deep: [1, 2] }))
    expect(await space.get('a').string()).toBe('1')
    expect(await space.get('b').json()).toEqual({ deep: [1, 2] })
    expect(await space.get('none').string()).toBeNull()
    expect(await space.getAll().keys()).toEqual(['a', 'b'])
    expect(await space.getAll().sort('Key', 'Descend').limit(1).strings()).toHaveProperty('b')
    expect(await space.getAll().count()).toBe(2)
    await space.delete().key('a')
    expect(await space.getAll().keys()).toEqual(['b'])
    await space.delete().all()
    expect(await space.getAll().count()).toBe(0)
  })

  test('runs transactions', async () => {
    const space = connect().namespace(`txn/${memberIndex}/`)
    await space.put('lock').value('free')
    const take = () =>
      space
        .if('lock', 'Value', '==', 'free')
        .then(space.put('lock').value('taken'))
        .else(space.get('lock'))
        .commit()
    expect((await take()).succeeded).toBe(true)
    expect((await take()).succeeded).toBe(false)
    expect(await space.get('lock').string()).toBe('taken')
  })
})

test('the etcd3 npm client fails over to other members', async () => {
  const hosts = cluster.members.map(({ address }) => `http://${address}`)
  const client = new Etcd3({ hosts })
  try {
    await client.put('before').value('1')
    const [first] = cluster.members
    await first?.kill()
    for (let i = 0; i < 6; i++) expect(await client.get('before').string()).toBe('1')
    await first?.restart()
  } finally {
    client.close()
  }
})
