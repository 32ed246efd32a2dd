/** Tests what a host remembers about a name, and that it reads the records of earlier releases. */
import { expect, test } from 'vitest'
import { pass } from '../shared-transport/network.ts'
import { gone, running, view } from './reports.ts'
import { startMember, startScripted } from './scripted-peer.ts'

test.each([true, false])(
  'a deletion by release 0.8 is announced only if it is pending (%s)',
  async (isDeleting) => {
    const { hosts, b, c } = await startScripted()
    await hosts.stop('a')
    const tombstone = view('a b c', { id: undefined })
    const record = JSON.stringify({
      generation: 0,
      state: 'gone',
      deleted: [tombstone],
      isDeleting,
    })
    hosts.directory('a').groups.set('room', { disk: null, record })
    b.report = c.report = running(tombstone)
    await hosts.start('a')
    await pass(10_000)
    expect(b.received.some(({ deleted }) => deleted.length > 0)).toBe(isDeleting)
  },
)

test.each([
  ['has no record', { record: null }],
  ['was unloaded', {}],
])('a group that %s stays deleted if its data was deleted without a host', async (_, changes) => {
  const options = { unloadAfterMs: 1_000 }
  const { hosts } = await startMember('a', options)
  await pass(10_000)
  await hosts.stop('a')
  Object.assign(hosts.directory('a').groups.get('room')!, { disk: null, ...changes })
  const a = await hosts.start('a', options)
  expect(a.list()).toEqual([])
  expect((await a.create('room', ['a'])).node.id).toBe('a~1')
})

test('a host remembers the latest eight deletions of a name', async () => {
  const { a, b } = await startScripted()
  const identities: string[] = []
  while (identities.length < 10) {
    await a.create('room', ['a'])
    identities.push((await a.describe('room'))!.identity)
    await a.delete('room')
  }
  expect((await b.tell()).deleted.map(({ id }) => id)).toEqual(identities.slice(-8))
})

test('a host does not reuse the node ID that a deleted group had given to it', async () => {
  const { a, b } = await startScripted()
  await b.tell(gone({ deleted: [view('a~2 b')] }))
  expect((await a.create('room', ['a'])).node.id).toBe('a~3')
})
