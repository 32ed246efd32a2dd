import { describe, expect, test } from 'vitest'
import { pass, until } from '../shared-transport/network.ts'
import { Hosts, startRoom } from './hosts.ts'
import { startMember } from './scripted-peer.ts'

describe('a move to other members', () => {
  test('keeps the voters until the new replica has caught up', async () => {
    const hosts = await Hosts.startWithRoom('abc', ['a', 'b'], 0)
    await hosts.stop('c')
    await hosts.start('c', { start: (...args) => pass(4_000).then(() => startRoom(...args)) })
    const moving = hosts.at('a').move('room', { members: ['a', 'c'] })
    await pass(3_000)
    expect(await hosts.at('a').describe('room')).toMatchObject({
      members: ['a', 'b'],
      learners: ['c'],
    })
    await moving
    expect(await hosts.voters('c', 'room')).toBe('a,c')
  })

  test('fails, and keeps the voters, if the new replica never responds', async () => {
    const { hosts, a } = await startMember('a')
    await expect(a.move('room', { members: ['b'] })).rejects.toMatchObject({
      code: 'OUTCOME_UNKNOWN',
    })
    expect(await hosts.voters('a', 'room')).toBe('a')
  })

  test('is cancelled by the removal of the new replica', async () => {
    const { a } = await startMember('a')
    const { node } = (await a.get('room'))!
    const moving = a.move('room', { members: ['a', 'b'] }).catch((error: unknown) => error)
    await until(() => node.status().membership.learners.length > 0)
    await a.move('room', { from: 'b' })
    expect(await moving).toMatchObject({ code: 'MEMBERSHIP_CHANGE_REFUSED' })
  })
})

test('a move does not confirm a removal that is not committed', async () => {
  const hosts = await Hosts.startWithRoom('abc', ['a', 'b', 'c'], 15_000)
  const leader = (await hosts.at('a').describe('room'))!.leader!
  const { node } = (await hosts.at(leader).get('room'))!
  const from = leader === 'a' ? 'b' : 'a'
  hosts.network.loses = () => node.status().membership.voters.length === 2
  const moves = [hosts.at(leader).move('room', { from }), hosts.at(leader).move('room', { from })]
  const unknown = { reason: { code: 'OUTCOME_UNKNOWN' } }
  expect(await Promise.allSettled(moves)).toMatchObject([unknown, unknown])
})
