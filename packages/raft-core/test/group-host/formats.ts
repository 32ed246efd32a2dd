/** The records and packets of group hosts, for released-formats.test.ts. */
import { format, type Formats } from '@coracle/tooling-vitest/released-formats'
import { vi } from 'vitest'
import { RollbackCheck } from '../../src/group-host/peers/rollback-check.ts'
import { decodePackets, Kind, type Packet } from '../../src/shared-transport/packets.ts'
import { pass, until } from '../shared-transport/network.ts'
import { read } from '../support/messages.ts'
import { loadDisk, saveDisk } from '../support/saved-disk.ts'
import { Directory, Hosts } from './hosts.ts'

const ABC = ['a', 'b', 'c']
const UNLOAD = { unloadAfterMs: 1_000 }

function capturePackets(hosts: Hosts): readonly Packet[] {
  const packets: Packet[] = []
  hosts.network.loses = (message) => {
    if (message.type === 'propose' && message.groups)
      packets.push(...decodePackets(message.groups.slice()))
    return false
  }
  return packets
}

function requestsIn(packets: readonly Packet[]): string[] {
  return packets.filter(({ kind }) => kind === Kind.host).map(({ body }) => read(body))
}

/** Returns the names of all fields and calls. Most values are random, or depend on timing. */
function namesIn(documents: readonly string[]): Record<string, true> {
  const names = documents.join().match(/"call":"\w+"|"\w+":/g)!
  return Object.fromEntries(names.map((name) => [name, true]))
}

/** Omits `predatesHost`, which is no longer written if it is false. Every release accepts that. */
function required(names: Record<string, true>): Record<string, true> {
  return Object.fromEntries(Object.entries(names).filter(([name]) => name !== '"predatesHost":'))
}

async function changeGroups(hosts: Hosts): Promise<void> {
  const a = hosts.at('a')
  for (const name of ['deleted', 'reused']) {
    await a.create(name, ABC)
    await hosts.write('a', name, 'deleted')
    await a.delete(name)
  }
  await a.create('reused', ABC)
  await a.create('moved', ['a', 'b'])
  await hosts.at('c').move('moved', { from: 'b', to: 'c' })
  await a.create('grown', ['a'])
  await hosts.at('c').move('grown', { members: ABC })
}

const recordsAndRequests = format({
  sample: {
    reused: { voters: 'a~1,b~1,c~1', state: ['one'] },
    moved: { voters: 'a,c', state: ['two'] },
    grown: { voters: 'a,b,c', state: ['three'] },
  },
  async write(sample) {
    const hosts = await Hosts.start('abc', UNLOAD)
    const packets = capturePackets(hosts)
    await changeGroups(hosts)
    for (const [name, { state }] of Object.entries(sample)) await hosts.write('a', name, state[0]!)
    await pass(15_000)
    // A restarted host asks for the positions of its unloaded groups.
    await hosts.stop('c')
    await hosts.start('c', UNLOAD)
    await pass(5_000)
    await hosts.stop('abc')
    return {
      directories: [...hosts.directories].map(([id, { groups, ...process }]) => ({
        id,
        process,
        groups: [...groups].map(([name, { record, disk }]) => ({
          name,
          record,
          disk: disk && saveDisk(disk),
        })),
      })),
      requests: requestsIn(packets),
    }
  },
  async read({ directories }) {
    const hosts = new Hosts(ABC)
    for (const { id, process, groups } of directories) {
      const directory = Object.assign(hosts.directory(id), process)
      for (const { name, record, disk } of groups)
        directory.groups.set(name, { record, disk: disk && loadDisk(disk) })
      await hosts.start(id, UNLOAD)
    }
    const found: Record<string, object> = {}
    for (const name of hosts.at('c').list())
      found[name] = { voters: await hosts.voters('c', name), state: await hosts.read('c', name) }
    return found
  },
  pinned: ({ directories, requests }) => ({
    process: namesIn(directories.map(({ process }) => process.record!)),
    groups: required(
      namesIn(directories.flatMap(({ groups }) => groups.map(({ record }) => record!))),
    ),
    // Release 1.0 serves `move` and `setMembers` alike.
    requests: required(namesIn(requests.map((each) => each.replace('"setMembers"', '"move"')))),
  }),
})

/** Most of these fields exist only until the groups have been rebuilt. */
const rollbackFields = format({
  sample: { allowRollback: 'label' },
  async write(options) {
    const hosts = await Hosts.startWithRoom('abc', ABC, 1_100)
    await hosts.stop('abc')
    const saves = ABC.map((id) => vi.spyOn(hosts.directory(id).groups, 'set'))
    const packets = capturePackets(hosts)
    for (const id of ABC) await hosts.start(id, options)
    const process = namesIn([hosts.directory('c').record!])
    await pass(15_000)
    const records = saves.flatMap(({ mock }) => mock.calls.map(([, { record }]) => record!))
    return { process, groups: namesIn(records), requests: namesIn(requestsIn(packets)) }
  },
  pinned: ({ process, groups, requests }) => [process, groups, requests].map(required),
})

const stamp = format({
  sample: { id: 'a', runs: [[3, 1]], peers: [['b', [5, 6]]] },
  write(record) {
    const directory = Object.assign(new Directory(), { writes: 7 })
    const groups = [{ name: 'room', hasStorage: true, record: null }]
    const options = { id: 'a', random: 0.5, allowRollback: false, mayUnload: false }
    const stored = { record: JSON.stringify(record), groups }
    return new RollbackCheck(directory.open().catalog!, stored, options).stampFor('b')
  },
  // The first eight bytes are a random token. Keying the others by offset permits trailing fields.
  pinned: (bytes) => Object.fromEntries(bytes.subarray(8).entries()),
})

const pausePackets = format({
  sample: ['one', 'two', 'three'],
  async write(commands) {
    const hosts = await Hosts.start('ab')
    await hosts.at('a').create('room', ['a', 'b'])
    for (const command of commands) await hosts.write('a', 'room', command)
    const packets = capturePackets(hosts)
    await until(() => hosts.at('a').status().paused + hosts.at('b').status().paused === 2)
    return [Kind.pause, Kind.paused].map(
      (kind) => packets.findLast((packet) => packet.kind === kind)!.body,
    )
  },
})

export const HOST_FORMATS: Formats = {
  'host records and requests': recordsAndRequests,
  'host fields during a rollback': rollbackFields,
  'host stamp': stamp,
  'pause packets': pausePackets,
}
