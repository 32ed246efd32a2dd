import { describe, expect, test, vi } from 'vitest'
import { collect } from '../../src/conformance/check.ts'
import { stream } from '../../src/conformance/applying.ts'
import { StorageError } from '../../src/contracts/storage-error.ts'
import { pass, until } from '../shared-transport/network.ts'
import { text } from '../support/messages.ts'
import { ListMachine } from '../support/world.ts'
import { Directory, FIXED, Hosts, startRoom } from './hosts.ts'

const ABC = ['a', 'b', 'c']

function withRoom(ids = 'abc', members = ABC): Promise<Hosts> {
  return Hosts.startWithRoom(ids, members, 200)
}

describe('a process stops, and does not start again, if its directory', () => {
  test.each<[string, (hosts: Hosts) => Promise<Directory>]>([
    ['is lost', async () => new Directory()],
    ['is a copy from its last run', async (hosts) => hosts.directory('c').copy()],
    [
      'is a copy from an earlier run',
      async (hosts) => {
        await hosts.stop('c')
        const copy = hosts.directory('c').copy()
        await hosts.start('c')
        return copy
      },
    ],
  ])('%s', async (_, replace) => {
    const hosts = await withRoom()
    const directory = await replace(hosts)
    await hosts.at('a').create('later', ABC)
    await hosts.write('c', 'later', 'x')
    await pass(200)
    // The witnesses remember across their own restarts.
    await hosts.stop('abc')
    hosts.directories.set('c', directory)
    for (const id of ABC) await hosts.start(id)
    expect(await hosts.at('c').stopped).toMatchObject({ code: 'WRONG_STORAGE' })
    expect(hosts.storing('later')).toBe('ab')
    await hosts.stop('ab')
    await expect(hosts.start('c')).rejects.toThrow(/was lost or is an old copy/)
  })
})

test('many restarts during the absence of a peer are not taken for a rollback', async () => {
  const hosts = await withRoom()
  await hosts.stop('a')
  for (let run = 0; run < 70; run++) await hosts.stop('c').then(() => hosts.start('c'))
  await hosts.start('a')
  await pass(1_000)
  expect([await hosts.read('c', 'room'), hosts.warnings]).toEqual([['first'], []])
})

test('without write counts, a leader that has seen lost entries stops the whole process', async () => {
  const hosts = await withRoom()
  const leader = (await hosts.at('a').get('room'))!.node.status().leader!
  const victim = ABC.find((id) => id !== leader)!
  const copy = hosts.directory(victim).copy()
  await hosts.write(victim, 'room', 'second')
  await hosts.stop(victim)
  // Only the group's data is rolled back.
  hosts.directory(victim).groups.set('room', copy.groups.get('room')!)
  const cause = await (await hosts.start(victim)).stopped
  expect(cause?.message).toContain('group "room": its leader has seen entries')
})

test('a lost directory that no write count reveals does not vote without its data', async () => {
  const hosts = await withRoom()
  await hosts.stop('b')
  await hosts.write('a', 'room', 'second')
  await hosts.stop('ac')
  await pass(1000)
  // Release 0.7 wrote no records.
  for (const id of ABC)
    hosts.directory(id).record = hosts.directory(id).groups.get('room')!.record = null
  hosts.directories.set('c', new Directory())
  for (const id of 'bc') await hosts.start(id)
  await pass(10_000)
  await hosts.start('a')
  await pass(5000)
  expect(await hosts.read('a', 'room')).toEqual(['first', 'second'])
})

describe('while the only witness of a lost directory is down', () => {
  async function expectToWaitForWitness(hosts: Hosts): Promise<void> {
    await pass(30_000)
    expect(hosts.at('c').status().leaderless).toEqual(['room'])
    expect(hosts.warnings.join()).toMatch(
      /does not vote until this process has been connected to a,/,
    )
    await hosts.start('a')
    expect(await hosts.at('b').stopped).toMatchObject({ code: 'WRONG_STORAGE' })
  }

  test('its process does not elect a member that lacks an acknowledged write', async () => {
    const hosts = await withRoom()
    await hosts.stop('c')
    await hosts.write('a', 'room', 'second')
    await hosts.stop('ab')
    await pass(1000)
    // c has crashed before it saved the write count of b.
    const record = JSON.parse(hosts.directory('c').record!) as { peers: [string][] }
    record.peers = record.peers.filter(([id]) => id !== 'b')
    hosts.directory('c').record = JSON.stringify(record)
    hosts.directories.set('b', new Directory())
    for (const id of 'bc') await hosts.start(id)
    await expectToWaitForWitness(hosts)
    expect(await hosts.read('c', 'room')).toEqual(['first', 'second'])
  })

  test.each(['b', 'c'])('two empty processes do not create the group again on %s', async (id) => {
    const hosts = await withRoom()
    await hosts.stop('abc')
    await pass(1000)
    for (const lost of 'bc') hosts.directories.set(lost, new Directory())
    for (const lost of 'bc') await hosts.start(lost)
    await hosts.at(id).create('room', ABC, FIXED)
    await expectToWaitForWitness(hosts)
    hosts.keepPeers('a')
    await hosts.at('a').recover('room')
    expect(await hosts.read('a', 'room')).toEqual(['first'])
  })
})

test('the directory of another process is rejected', async () => {
  const hosts = await withRoom()
  await hosts.stop('bc')
  await expect(hosts.start('b', { disk: hosts.directory('c').open() })).rejects.toThrow(
    'belongs to the process',
  )
})

test('one start at a wrong location does not condemn the right directory', async () => {
  const hosts = new Hosts([...ABC, 'd'])
  for (const id of ABC) await hosts.start(id)
  await hosts.at('a').create('room', ABC, FIXED)
  await hosts.write('a', 'room', 'first')
  await hosts.stop('c')
  await pass(1000)
  // A new process sees the wrong directory before the others do.
  await hosts.start('d')
  hosts.network.partition('cd')
  await hosts.start('c', { disk: new Directory().open() })
  await pass(500)
  hosts.network.heal()
  await hosts.at('c').stopped
  await hosts.stop('c')
  await hosts.start('c')
  await pass(3000)
  expect(await hosts.read('c', 'room')).toEqual(['first'])
})

test('allowRollback starts directories that were all restored from copies', async () => {
  const hosts = await withRoom()
  const copies = new Map<string, Directory>()
  for (const id of ABC) {
    await hosts.stop(id)
    copies.set(id, hosts.directory(id).copy())
    await hosts.start(id)
    await pass(2_000)
  }
  await hosts.stop('abc')
  for (const [id, copy] of copies) hosts.directories.set(id, copy)
  for (const options of [{ allowRollback: true }, {}]) {
    for (const id of ABC) await hosts.start(id, options)
    await pass(2_000)
    for (const id of ABC) expect(await hosts.read(id, 'room')).toEqual(['first'])
    await hosts.stop('abc')
  }
})

describe('a backup', () => {
  // Reading a file stream adds its error listener.
  test.each([
    { when: 'the group exists', name: 'room', error: { code: 'WRONG_STORAGE' } },
    { when: 'the name is invalid', name: '', error: { name: 'RangeError' } },
    { when: 'the host has closed', name: 'copy', isClosed: true, error: { code: 'STOPPED' } },
  ])('is read immediately, and closed, if $when', async ({ name, isClosed, error }) => {
    const host = (await withRoom()).at('a')
    if (isClosed) await host.close()
    const steps: string[] = []
    async function* file() {
      try {
        steps.push('opened')
        yield text('backup')
      } finally {
        steps.push('closed')
      }
    }
    const restoring = host.restore(name, file())
    expect(steps).toEqual(['opened'])
    await expect(restoring).rejects.toMatchObject(error)
    await until(() => steps.includes('closed'))
  })

  test('is closed only once', async () => {
    const hosts = await withRoom()
    const end = async () => ({ done: true, value: undefined }) as const
    const close = vi.fn<typeof end>(end)
    const empty = { [Symbol.asyncIterator]: () => ({ next: end, return: close }) }
    await expect(hosts.at('a').restore('copy', empty)).rejects.toThrow('corrupt')
    expect(close).toHaveBeenCalledOnce()
  })

  test('is not restored with a misspelt option', async () => {
    const hosts = await withRoom()
    const options = { firstCommand: () => [] } as object
    const restoring = hosts.at('a').restore('copy', hosts.at('a').backup('room'), options)
    await expect(restoring).rejects.toThrow('firstCommands')
    await expect(hosts.at('a').recover('room', options)).rejects.toThrow('firstCommands')
  })

  test('that is being restored reserves its name', async () => {
    const hosts = await withRoom()
    const backup = await collect(hosts.at('a').backup('room'))
    await hosts.at('a').delete('room')
    async function* slowly() {
      await pass(10_000)
      yield backup
    }
    const restoring = hosts.at('b').restore('room', slowly())
    await pass(1000)
    await expect(hosts.at('a').create('room', ABC)).rejects.toThrow('it already exists on b')
    await restoring
    expect(await hosts.read('b', 'room')).toEqual(['first'])
  })

  test('is restored under its own name, with first commands and a higher term', async () => {
    const hosts = await withRoom()
    const backup = await collect(hosts.at('b').backup('room'))
    await hosts.write('a', 'room', 'a mistake')
    const chunks = () => stream([...backup].map((byte) => Uint8Array.of(byte)))
    await expect(hosts.at('b').restore('room', chunks())).rejects.toMatchObject({
      code: 'WRONG_STORAGE',
    })
    await hosts.at('b').delete('room')
    const { node } = await hosts
      .at('b')
      .restore('room', chunks(), { firstCommands: async () => [text('bump')] })
    for (const to of 'ac') await hosts.at('b').move('room', { to })
    expect(await hosts.read('c', 'room')).toEqual(['first', 'bump'])
    expect(node.status().term).toBeGreaterThan(1_000_000)
  })

  test.each<[string, (backup: Uint8Array) => Uint8Array]>([
    ['empty', () => new Uint8Array()],
    ['truncated', (backup) => backup.subarray(0, -1)],
    ['corrupt', (backup) => backup.with(34, 0)],
    ['something else', (backup) => backup.with(0, 0)],
  ])('that is %s restores nothing, and leaves the name usable', async (_, damage) => {
    const hosts = await withRoom()
    const backup = await collect(hosts.at('a').backup('room'))
    await expect(hosts.at('a').restore('copy', stream([damage(backup)]))).rejects.toThrow(
      RangeError,
    )
    expect(hosts.storing('copy')).toBe('')
    await hosts.at('a').restore('copy', stream([backup]))
    expect(await hosts.read('a', 'copy')).toEqual(['first'])
  })
})

describe('recover', () => {
  test('continues a group after the loss of a majority, on its most recent survivor', async () => {
    const hosts = await withRoom('abcdef', [...ABC, 'd', 'e'])
    await hosts.stop('b')
    await hosts.write('a', 'room', 'second')
    await hosts.stop('cde')
    await hosts.start('b', {})
    hosts.network.partition('b')
    await until(() => ['a', 'b'].every((id) => hosts.at(id).status().leaderless.length === 1))
    hosts.network.heal()
    hosts.keepPeers('abf')
    await expect(hosts.at('b').recover('room')).rejects.toThrow(/a has a more recent log/)
    await hosts.at('a').recover('room', { firstCommands: async () => [text('bump')] })
    for (const to of 'bf') await hosts.at('a').move('room', { to })
    expect(await hosts.read('b', 'room')).toEqual(['first', 'second', 'bump'])
    expect(await hosts.voters('f', 'room')).toBe('a,b~1,f')
  })

  test('is not undone by a former member that knows a later membership', async () => {
    const hosts = await withRoom('abcd')
    await hosts.stop('a')
    await hosts.at('b').move('room', { from: 'a', to: 'd' })
    await pass(1000)
    await hosts.stop('bcd')
    await hosts.start('a')
    await pass(3000)
    hosts.keepPeers('a')
    await hosts.at('a').recover('room')
    await hosts.write('a', 'room', 'second')
    await hosts.start('b')
    hosts.keepPeers('ab')
    await pass(15_000)
    expect(await hosts.read('a', 'room')).toEqual(['first', 'second'])
  })

  test('opens the state of a group only while its replica is stopped', async () => {
    const steps: string[] = []
    const hosts = await withRoom()
    await hosts.stop('abc')
    await hosts.start('a', {
      async start(options, name) {
        steps.push('start')
        const room = await startRoom(options, name)
        return { ...room, close: () => room.node.close().finally(() => steps.push('stop')) }
      },
    })
    hosts.keepPeers('a')
    await hosts.at('a').recover('room', {
      async openState() {
        steps.push('open')
        const close = async (): Promise<void> => {
          steps.push('close')
        }
        return { stateMachine: new ListMachine(), close }
      },
    })
    expect(steps).toEqual(['start', 'stop', 'open', 'close', 'start'])
    expect(await hosts.read('a', 'room')).toEqual(['first'])
  })

  test('is rejected while a majority is running', async () => {
    const hosts = await withRoom()
    await hosts.stop('c')
    for (const waitMs of [0, 3_000]) {
      await pass(waitMs)
      await expect(hosts.at('a').recover('room')).rejects.toMatchObject({
        code: 'RECOVERY_REFUSED',
      })
    }
    expect(await hosts.voters('a', 'room')).toBe('a,b,c')
  })
})

test('the host stops if a call finds that the directory cannot be written', async () => {
  const hosts = new Hosts(['a'])
  const disk = hosts.directory('a').open()
  const host = await hosts.start('a', { disk })
  await pass(2_000)
  const failure = new StorageError('IO_FAILED', 'cannot be written', { location: 'a' })
  const fail = () => Promise.reject(failure)
  Object.assign(disk.catalog!, { createGroup: fail, saveProcess: fail })
  await expect(host.create('room', ['a'])).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' })
  expect(await Promise.race([host.stopped, pass(5_000)])).toBe(failure)
})
