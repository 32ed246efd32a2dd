import { memoryDisk, memoryStorage } from '@coracle/storage-memory'
import { freeAddresses } from '@coracle/tooling-test-support'
import { certify } from '@coracle/tooling-test-support/certificates'
import { buffer } from 'node:stream/consumers'
import { inherited, withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { recoverMember, restoreBackup, startMember } from '../src/index.ts'
import { HttpClient } from '../src/network/http.ts'
import { resolveSettings } from '../src/options.ts'
import { COMMAND, counter, startInRealTime } from './support.ts'

test.for([{}, { address: 'a:1', founders: ['a:1'] }])(
  'an undefined option has its default, given %j',
  (given) => {
    const options = { ...given, storage: memoryStorage() }
    expect(resolveSettings(withUndefined(options))).toStrictEqual({
      ...resolveSettings(options),
      environment: expect.anything(),
      warnings: expect.anything(),
      log: expect.any(Function),
    })
  },
)

test('backup, restore and recovery accept undefined options', async () => {
  const options = { stateMachine: counter(), storage: memoryStorage(), log() {} }
  await using member = await startMember(withUndefined(options))
  await member.node.propose(COMMAND, withUndefined())
  const backup = await buffer(member.backup(withUndefined()))
  const disk = memoryDisk()
  await using restored = disk.open()
  await restoreBackup(backup, withUndefined({ storage: restored }))
  await restored.close()
  await using storage = disk.open()
  await expect(recoverMember(withUndefined({ storage }))).resolves.toBeDefined()
})

test('management requests use the default for an undefined TLS option', async () => {
  const identity = certify('member', '127.0.0.1')
  const tls = withUndefined({ ...identity, ca: identity.cert, whenCalling: withUndefined() })
  const [address = ''] = await freeAddresses(1)
  await startInRealTime({ address, founders: [address], electionTicks: 2, tls })
  const to = { host: '127.0.0.1', port: Number(address.split(':')[1]) }
  await expect(new HttpClient(tls, 30_000).post(to, '{}')).rejects.toThrow('status 400')
})

test('a member uses inherited options', async () => {
  const types: string[] = []
  const trace = ({ type }: { readonly type: string }): void => {
    types.push(type)
  }
  const options = { stateMachine: counter(), storage: memoryStorage(), trace, log() {} }
  await using member = await startMember(inherited(options))
  await member.node.propose(COMMAND)
  expect(types).not.toEqual([])
})
