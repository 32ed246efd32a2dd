/** Tests how hosts call each other over a network that loses and delays messages. */
import { describe, expect, test } from 'vitest'
import type { Message } from '../../src/index.ts'
import { pass, virtualTime } from '../shared-transport/network.ts'
import { read } from '../support/messages.ts'
import { Hosts } from './hosts.ts'
import { running, view } from './reports.ts'
import { startScripted } from './scripted-peer.ts'

const mentionsRoom = (message: Message): boolean =>
  'groups' in message && read(message.groups).includes('room')

describe('a call to another host', () => {
  test('is resent until it has a reply', async () => {
    const hosts = await Hosts.startWithRoom('ab', ['a'], 0)
    const { network } = hosts
    network.loses = mentionsRoom
    const describing = hosts.at('b').describe('room')
    await pass(3_000)
    network.heal()
    expect(await describing).toMatchObject({ members: ['a'] })
    network.sent.length = 0
    await pass(3_000)
    expect(network.sent.filter(mentionsRoom)).toEqual([])
  })

  test('is served only once while its reply is pending', async () => {
    const { a, b } = await startScripted()
    b.report = () => pass(1_000).then(() => running(view('b')))
    await a.describe('room')
    expect(b.received).toHaveLength(1)
  })

  test('is served again if its reply is lost', async () => {
    const { hosts, b } = await startScripted()
    hosts.network.loses = ({ from }) => from === 'a'
    const calling = b.tell()
    await pass(100)
    hosts.network.heal()
    expect(await calling).toMatchObject({ state: 'gone' })
  })

  test('ignores a delayed reply from before a restart', async () => {
    const hosts = await Hosts.startWithRoom('ab', ['a'], 0)
    const { network } = hosts
    network.sent.length = 0
    await hosts.at('b').describe('room')
    const replies = network.sent.filter((message) => message.to === 'b' && mentionsRoom(message))
    await hosts.stop('b')
    await hosts.start('b')
    network.partition('b')
    const describing = hosts.at('b').describe('room')
    await pass(10)
    for (const reply of replies) network.handlers.get('b')!.onMessage(reply)
    await expect(describing).rejects.toThrow('a did not respond')
  })

  test('does not delay closing the host', async () => {
    const { hosts, a } = await startScripted()
    hosts.network.partition('a')
    const describing = a.describe('room').catch((error: unknown) => error)
    await pass(10)
    await a.close()
    expect(await describing).toBeInstanceOf(Error)
    expect(virtualTime().now()).toBeLessThan(1_000)
  })
})
