import { LONG } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { pass, until } from '../shared-transport/network.ts'
import { text } from '../support/messages.ts'
import { Hosts, startRoom } from './hosts.ts'
import { peersOf, running, view } from './reports.ts'
import { ScriptedPeer } from './scripted-peer.ts'
import { fail, FAILURE, startAlone } from './single-host.ts'

describe('a host', () => {
  test('resolves stopped with an error that occurs while it closes', async () => {
    const hosts = new Hosts(['a'])
    const transport = { ...hosts.network.transport('a'), [Symbol.asyncDispose]: fail }
    const host = await hosts.start('a', { transport })
    await host.close()
    expect(await host.stopped).toBe(FAILURE)
  })

  test('does not write while it is idle, and stops if a failure reveals a broken directory', async () => {
    const { hosts, host, room, disk } = await startAlone()
    await pass(1_500)
    Object.assign(disk.catalog!, { saveProcess: fail, saveGroup: fail })
    await expect(host.delete('other', { identity: '' })).rejects.toThrow(TypeError)
    await pass(2_000)
    expect(hosts.warnings).toEqual([])
    room.machine.failure = new Error('cannot apply')
    await Promise.allSettled([room.node.propose(text('second'))])
    expect(await Promise.race([host.stopped, pass(2_000)])).toBe(FAILURE)
    expect(hosts.warnings.at(-1)).toBe('the group host has stopped: too many open files')
    await expect(host.get('room')).rejects.toMatchObject({ cause: { cause: FAILURE } })
  })

  test('warns of a failed background write, and stops if the directory is broken', async () => {
    const { hosts, host, disk } = await startAlone()
    await pass(1_500)
    await host.create('new', ['a'])
    Object.assign(disk.catalog!, { saveProcess: fail, saveGroup: fail })
    expect(await Promise.race([host.stopped, pass(3_000)])).toBe(FAILURE)
    expect(hosts.warnings[0]).toMatch(/^group "new": a background task failed/)
  })

  test('closes its active groups first, so that they can transfer their leadership', async () => {
    const steps: string[] = []
    const { hosts, host } = await startAlone({
      async start(options, name) {
        const room = await startRoom(options, name)
        const close = async () => {
          steps.push(`closing ${name}`)
          await pass(100).then(() => room.node.close())
          steps.push(`closed ${name}`)
        }
        return { ...room, close }
      },
    })
    await until(() => host.status().paused === 1)
    await host.create('active', ['a'])
    await hosts.write('a', 'active', 'first')
    await host.close()
    expect(steps).toEqual(['closing active', 'closed active', 'closing room', 'closed room'])
  })

  test('begins no change after it has begun to close', async () => {
    const { hosts, host, room } = await startAlone({ deleteState: () => pass(1_000) })
    const deleting = Promise.allSettled([host.delete('room')])
    await room.node.stopped
    await pass(100)
    const b = new ScriptedPeer(hosts, 'b')
    await b.started
    host.setPeers(peersOf('ab'))
    const listing = b.tell(running(view('a~1 b')))
    await pass(100)
    await Promise.all([host.close(), deleting, listing])
    expect(hosts.storing('room')).toBe('')
  })

  test('rejects a describe that it interrupts with STOPPED', async () => {
    const host = await new Hosts(['a', 'b']).start('a')
    const [outcome] = await Promise.allSettled([host.describe('room'), host.close()])
    expect(outcome).toMatchObject({ reason: { code: 'STOPPED' } })
  })

  test('closes all of many groups before it resolves', LONG, async () => {
    let closed = 0
    const hosts = await Hosts.start('a', {
      async start(options, name) {
        const room = await startRoom(options, name)
        return { ...room, close: () => room.node.close().then(() => void closed++) }
      },
    })
    for (let name = 0; name < 101; name++) await hosts.at('a').create(`${name}`, ['a'])
    await until(() => hosts.at('a').status().paused === 101)
    await hosts.stop('a')
    expect([closed, hosts.warnings]).toEqual([101, []])
  })
})
